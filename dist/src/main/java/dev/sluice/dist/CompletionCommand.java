package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.shell.cli.Spellings;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Prints the completion script. Picocli's generator would offer every old spelling, and no app names. */
@Command(
        name = "completion",
        description = "Prints a Bash script that completes commands, options and app names.",
        footer = "Example: source <(sluice completion)",
        mixinStandardHelpOptions = true)
final class CompletionCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        StringBuilder cases = new StringBuilder();
        addCases(cases, Sluice.allCommands().getCommandSpec());
        PrintWriter out = spec.commandLine().getOut();
        try (InputStream script = Objects.requireNonNull(getClass().getResourceAsStream("completion.bash"))) {
            out.print(new String(script.readAllBytes(), UTF_8).replace("    # CASES\n", cases));
        }
        out.flush();
        return 0;
    }

    private static void addCases(StringBuilder cases, CommandSpec command) {
        CommandSpec listed = command.helpCommand() ? command.parent() : command;
        String options = command.options().stream()
                .filter(option -> !option.hidden())
                .map(Spellings::preferred)
                .collect(Collectors.joining(" "));
        List<String> beforeApp = command.optionsMap().containsKey("--app")
                ? List.of(command.findOption("--app").names())
                : List.of();
        cases.append(String.format(
                Locale.ROOT,
                "    '%s') commands='%s' options='%s' app_options='%s' ;;%n",
                command.qualifiedName(),
                String.join(" ", listed.subcommands().keySet()),
                options,
                String.join(" ", beforeApp)));
        command.subcommands().values().forEach(below -> addCases(cases, below.getCommandSpec()));
    }
}
