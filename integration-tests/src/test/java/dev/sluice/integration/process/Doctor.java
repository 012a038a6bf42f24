package dev.sluice.integration.process;

import dev.sluice.common.HostPort;
import dev.sluice.dist.doctor.DoctorCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;

/** Runs {@code sluice doctor} in this process. */
public final class Doctor {
    private Doctor() {}

    /** Returns the output. */
    public static String run(List<HostPort> metaServers, String... arguments) {
        List<String> words = new ArrayList<>(List.of(arguments));
        words.add("--meta=" + metaServers.stream().map(HostPort::toString).collect(Collectors.joining(",")));
        StringWriter output = new StringWriter();
        new CommandLine(new DoctorCommand()).setOut(new PrintWriter(output)).execute(words.toArray(String[]::new));
        return output.toString();
    }
}
