package dev.sluice.shell;

import dev.sluice.client.SluiceClient;
import dev.sluice.common.config.ConfigException;
import dev.sluice.common.time.LocalTimeZone;
import dev.sluice.shell.cli.ConsoleCheck;
import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.shell.cli.StandardOutput;
import dev.sluice.shell.session.ShellSession;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code sluice shell} command. Interactive on a terminal; otherwise runs commands from {@code -c} or standard input. */
@Command(
        name = "shell",
        description = "Administers a cluster and reads and writes rows, interactively or from a script.",
        mixinStandardHelpOptions = true)
public final class ShellCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ConnectionOptions connection;

    @Option(
            names = {"-c", "--command"},
            paramLabel = "<commands>",
            description = "Run these commands, separated by ';', and exit. The first failure determines the exit code.")
    private List<String> commands = List.of();

    @Option(
            names = {"-a", "--app"},
            defaultValue = "",
            paramLabel = "<app_name>",
            description = "Select this app, like the 'use' command.")
    private String app;

    @Option(
            names = {"-j", "--json"},
            description = "Print the output of every command as JSON.")
    private boolean json;

    @Option(names = "--history", description = "Command history file (default: ~/.sluice_history).")
    private Path history = Path.of(System.getProperty("user.home"), ".sluice_history");

    @Override
    public Integer call() throws IOException {
        try (SluiceClient client = connection.connect()) {
            if (commands.isEmpty() && ConsoleCheck.isTerminal()) {
                return Prompt.run(client, app, json, history);
            }
            ShellSession session = new ShellSession(
                    client,
                    spec.commandLine().getOut(),
                    spec.commandLine().getErr(),
                    json,
                    ConsoleCheck.hasScreen(),
                    LocalTimeZone.get());
            session.use(app, 0);
            Shell shell = new Shell(session);
            int code = commands.isEmpty() ? runInput(shell) : runAll(shell, commands);
            return StandardOutput.checked(code, session.out(), session.err());
        } catch (IllegalArgumentException | ConfigException e) {
            spec.commandLine().getErr().println("ERROR: " + e.getMessage());
            return ExitCodes.WRONG_USE;
        }
    }

    private static int runAll(Shell shell, List<String> lines) {
        for (String line : lines) {
            int code = shell.run(line);
            if (code != ExitCodes.DONE || shell.session().isExited()) {
                return code;
            }
        }
        return ExitCodes.DONE;
    }

    private static String decode(String bytes, int lineNumber) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(StandardCharsets.ISO_8859_1.encode(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(
                    "line " + lineNumber + " is not valid UTF-8: write the bytes of a key or value as \\xNN", e);
        }
    }

    /** Runs a script from standard input, stopping at the first line that fails. */
    private static int runInput(Shell shell) throws IOException {
        // Each line is decoded separately, so that invalid bytes stop the script at their line.
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.ISO_8859_1));
        int number = 0;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            int code = shell.run(decode(line, ++number));
            if (code != ExitCodes.DONE || shell.session().isExited()) {
                return code;
            }
        }
        return ExitCodes.DONE;
    }
}
