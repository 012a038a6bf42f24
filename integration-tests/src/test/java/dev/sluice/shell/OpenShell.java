package dev.sluice.shell;

import dev.sluice.client.SluiceClient;
import dev.sluice.shell.session.ShellSession;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneOffset;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;

/** A shell that stays open between commands, for tests that run too many to start one for each. */
public final class OpenShell {
    private final StringWriter output = new StringWriter();
    private final Shell shell;

    /** An exit code, with what was written to standard output and standard error. */
    public record Result(int code, String output) {}

    public OpenShell(SluiceClient client) {
        this(client, false);
    }

    public OpenShell(SluiceClient client, boolean isTerminal) {
        PrintWriter writer = new PrintWriter(output);
        shell = new Shell(new ShellSession(client, writer, writer, false, isTerminal, ZoneOffset.UTC));
    }

    /** Runs a line as {@code sluice shell -a APP -c LINE} does. */
    public Result run(String app, String line) {
        output.getBuffer().setLength(0);
        shell.session().use(app, 0);
        int code = shell.run(line);
        return new Result(code, output.toString());
    }

    /** The names of all commands, without their aliases. */
    public Set<String> commands() {
        return shell.commands().getSubcommands().values().stream()
                .map(CommandLine::getCommandName)
                .collect(Collectors.toSet());
    }
}
