package dev.sluice.integration.process;

import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** JVM options that speed up short-lived test processes. */
public final class FastStartupJvmOptions {
    /** Avoids compilation with C2, bytecode verification and page faults, which would otherwise dominate the run time. */
    public static final List<String> JVM_OPTIONS = Stream.concat(
                    Stream.of(
                            "--enable-native-access=ALL-UNNAMED",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UnlockDiagnosticVMOptions",
                            "-XX:-BytecodeVerificationRemote",
                            "-XX:ArchiveRelocationMode=0",
                            "-XX:MetaspaceSize=256m"),
                    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                            .filter("-XX:+UseTransparentHugePages"::equals))
            .toList();

    private FastStartupJvmOptions() {}

    /** Adds the {@link ClassArchive}. A JVM ignores it unless its class path is {@link OneboxProcesses#OUR_CLASSES}. */
    public static List<String> withClassArchive() throws IOException {
        List<String> options = new ArrayList<>(JVM_OPTIONS);
        options.add("-XX:SharedArchiveFile=" + ClassArchive.prepare());
        return options;
    }
}
