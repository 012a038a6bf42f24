package dev.sluice.dist.manual;

import static dev.sluice.dist.manual.ReferencePage.code;

import dev.sluice.shell.cli.Spellings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Writes a section for each command to a reference page. What several commands share is described once. */
final class CommandSections {
    /** The shell page's introduction describes these. */
    private static final Set<String> COMMON_IN_SHELL = Set.of(
            "Print JSON.",
            "Name of the app.",
            "Hash key, which selects the partition.",
            "Sort key within the hash key.",
            "Sort keys within the hash key.",
            "Server address, as listed by 'nodes'.",
            "Alternative to <app_name>.",
            "App name (default in the shell: the app selected with 'use').");

    private static final int SHORT_ROW_CHARS = 50;
    private static final Pattern EXAMPLES = Pattern.compile("(?m)^Examples?:");

    private final ReferencePage page;
    private final Map<String, String> firstLinkByRow = new HashMap<>();
    private final Set<String> footers = new HashSet<>();

    CommandSections(ReferencePage page) {
        this.page = page;
    }

    /** Links to a command on another page for the options that it shares with the commands of this page. */
    void referTo(String file, CommandSpec command) {
        command.options().forEach(option -> firstLinkByRow.put(row(option), link(file, command.qualifiedName())));
    }

    void addSubcommands(CommandSpec parent, int level) {
        for (CommandLine command : new LinkedHashSet<>(parent.subcommands().values())) {
            add(command.getCommandSpec(), level, Set.of());
            addSubcommands(command.getCommandSpec(), level + 1);
        }
    }

    void addShellCommand(CommandSpec command) {
        add(command, 3, COMMON_IN_SHELL);
    }

    private void add(CommandSpec command, int level, Set<String> common) {
        if (command.usageMessage().hidden()) {
            return;
        }
        String name = command.qualifiedName().strip();
        page.heading(level, name);
        page.description(formatted(command.usageMessage().description()));
        if (command.aliases().length > 0) {
            page.markdown("Also named " + code(String.join("`, `", command.aliases())) + ".");
        }
        List<ArgSpec> arguments = new ArrayList<>(command.positionalParameters());
        command.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .forEach(arguments::add);
        arguments.removeIf(argument -> argument.hidden() || common.contains(formatted(argument.description())));
        String synopsis = synopsis(command, arguments);
        if (!synopsis.isEmpty() && !synopsis.equals(" [options]")) {
            page.markdown(code(name + synopsis));
        }
        addArguments(link("", name), arguments);
        addFooter(formatted(command.usageMessage().footer()));
    }

    /** Adds the notes and the longest example. An example with no option but {@code --app} would only repeat the synopsis. */
    private void addFooter(String footer) {
        String[] parts = EXAMPLES.split(footer, -1);
        if (!parts[0].isBlank() && footers.add(parts[0])) {
            page.description(parts[0]);
        }
        Arrays.stream(parts)
                .skip(1)
                .flatMap(examples -> examples.replaceAll("\\\\\n *", "").lines())
                // Several spaces separate an example from its comment.
                .map(example -> example.strip().replaceFirst(" {2}.*", ""))
                .filter(example -> example.replace(" --app ", " ").contains(" --"))
                .max(Comparator.comparingInt(String::length))
                .ifPresent(example -> page.markdown("Example: " + code(example)));
    }

    /** Spells out what is required, and {@code --app} where the list of arguments omits it. */
    private static String synopsis(CommandSpec command, List<ArgSpec> listed) {
        StringBuilder text = new StringBuilder();
        boolean hasAppParameter = command.positionalParameters().stream()
                .anyMatch(parameter -> parameter.paramLabel().equals("<app_name>"));
        boolean hasMore = false;
        for (OptionSpec option : command.options()) {
            boolean isApp = Spellings.preferred(option).equals("--app") && !hasAppParameter && !listed.contains(option);
            if (isApp || (option.required() && option.group() == null)) {
                text.append(' ').append(Spellings.preferred(option)).append(' ').append(option.paramLabel());
            } else {
                hasMore |= listed.contains(option);
            }
        }
        text.append(hasMore ? " [options]" : "");
        for (ArgSpec parameter : command.positionalParameters()) {
            String label = parameter.paramLabel() + (parameter.isMultiValue() ? "..." : "");
            text.append(' ').append(parameter.arity().min() == 0 ? "[" + label + "]" : label);
        }
        return text + (command.subcommands().isEmpty() ? "" : " COMMAND");
    }

    private void addArguments(String ownLink, List<ArgSpec> arguments) {
        Map<String, List<ArgSpec>> byFirstCommand = new LinkedHashMap<>();
        for (ArgSpec argument : arguments) {
            String first = firstLinkByRow.computeIfAbsent(row(argument), _ -> ownLink);
            byFirstCommand.computeIfAbsent(first, _ -> new ArrayList<>()).add(argument);
        }
        // A link is no better than the single short row that it would replace.
        byFirstCommand.entrySet().removeIf(group -> group.getKey().equals(ownLink) || isOneShortRow(group.getValue()));
        List<ArgSpec> rows = new ArrayList<>(arguments);
        byFirstCommand.values().forEach(rows::removeAll);
        if (!rows.isEmpty()) {
            page.list();
            rows.forEach(argument -> page.item(formatted(argument.description()), code(label(argument))));
        }
        byFirstCommand.forEach((first, shared) -> page.markdown(shared.stream()
                .map(argument -> code(
                        argument instanceof OptionSpec option ? Spellings.preferred(option) : argument.paramLabel()))
                .collect(Collectors.joining(", ", "As in " + first + ": ", "."))));
    }

    private static String row(ArgSpec argument) {
        return label(argument) + formatted(argument.description());
    }

    private static String link(String file, String command) {
        return "[`" + command + "`](" + file + "#" + command.replace(' ', '-') + ")";
    }

    private static boolean isOneShortRow(List<ArgSpec> rows) {
        return rows.size() == 1 && formatted(rows.get(0).description()).length() <= SHORT_ROW_CHARS;
    }

    private static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            String more = option.splitRegex().isEmpty() ? "..." : ",...";
            return String.join(", ", Spellings.shown(option))
                    + (option.arity().max() > 0 ? " " + option.paramLabel() : "")
                    + (option.isMultiValue() ? more : "");
        }
        return argument.paramLabel();
    }

    /** Joins the lines of a help text, which picocli treats as format strings. */
    private static String formatted(String[] lines) {
        return String.join("\n", lines).replace("%n", "\n").replace("%%", "%").strip();
    }
}
