package dev.sluice.shell;

import dev.sluice.client.SluiceClient;
import dev.sluice.common.config.ConfigException;
import dev.sluice.common.time.LocalTimeZone;
import dev.sluice.shell.cli.ConsoleCheck;
import dev.sluice.shell.cli.StandardOutput;
import dev.sluice.shell.session.ShellSession;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The shell's commands as commands of {@code sluice}, such as {@code sluice ls}. Each also takes the shell's connection options. */
public final class DirectCommands {
    private static final Set<String> ONLY_IN_SHELL = Set.of("use", "exit", "help");

    private final ConnectionOptions connection = new ConnectionOptions();
    private final Map<String, List<CommandSpec>> byTopic = new LinkedHashMap<>();
    private final Shell shell;
    /** Stays open until a failure is reported, because the report may query the cluster. */
    private @Nullable SluiceClient client;

    public DirectCommands(PrintWriter out, PrintWriter err) {
        this(out, err, name -> true);
    }

    /** Prepares only the command of that name, if there is one. */
    public static DirectCommands only(String name, PrintWriter out, PrintWriter err) {
        return new DirectCommands(out, err, List.of(name, name.replace('-', '_'))::contains);
    }

    private DirectCommands(PrintWriter out, PrintWriter err, Predicate<String> isWanted) {
        shell = new Shell(
                new ShellSession(null, out, err, false, ConsoleCheck.hasScreen(), LocalTimeZone.get()), isWanted);
        CommandLine root = shell.commands().setCommandName("sluice");
        List<OptionSpec> shared = CommandSpec.forAnnotatedObject(connection).options();
        shell.topics().forEach((topic, all) -> {
            List<CommandSpec> direct = all.stream()
                    .filter(command -> !ONLY_IN_SHELL.contains(command.name()))
                    .toList();
            direct.forEach(command -> addOptions(command, shared));
            if (!direct.isEmpty()) {
                byTopic.put(topic.title(), direct);
            }
        });
        IExecutionStrategy inShell = root.getExecutionStrategy();
        root.setExecutionStrategy(parsed -> connectAndRun(inShell, parsed));
    }

    private static void addOptions(CommandSpec command, List<OptionSpec> shared) {
        for (OptionSpec option : shared) {
            // A command's own short option wins. Too many have a -t for it to also mean the timeout.
            String[] free = Arrays.stream(option.names())
                    .filter(name -> !name.equals("-t") && !command.optionsMap().containsKey(name))
                    .toArray(String[]::new);
            command.addOption(option.toBuilder().names(free).build());
        }
        command.addOption(OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Show this help message and exit.")
                .build());
        // A --meta after a remote command must select the cluster, instead of being sent to the default cluster.
        command.parser().stopAtPositional(false);
    }

    private int connectAndRun(IExecutionStrategy inShell, ParseResult parsed) {
        ParseResult command = parsed.subcommand();
        CommandLine line = command.commandSpec().commandLine();
        if (command.isUsageHelpRequested()) {
            if (!command.matchedPositionals().isEmpty()
                    && !parsed.originalArgs().contains("--help")) {
                // Otherwise 'set key field -hello' would write nothing, and exit with 0.
                throw new ParameterException(line, "put -- before a key or value that begins with -h");
            }
            return inShell.execute(parsed);
        }
        try {
            client = connection.connect();
            shell.session().connect(client);
            return inShell.execute(parsed);
        } catch (IllegalArgumentException | ConfigException e) {
            throw new ParameterException(line, e.getMessage(), e);
        }
    }

    /** Returns the commands by the title of their topic, in the order of {@code help}. */
    public Map<String, List<CommandSpec>> byTopic() {
        return byTopic;
    }

    public boolean has(String name) {
        CommandLine command = shell.commands().getSubcommands().get(shell.commandName(name));
        return command != null && !ONLY_IN_SHELL.contains(command.getCommandName());
    }

    /** Runs the command that the first word names, and returns its exit code. */
    public int run(String... words) {
        String[] arguments = words.clone();
        arguments[0] = shell.commandName(words[0]);
        int code;
        try {
            code = shell.commands().execute(arguments);
        } finally {
            if (client != null) {
                client.close();
            }
        }
        shell.session().out().flush();
        return StandardOutput.checked(
                code, shell.session().out(), shell.session().err());
    }
}
