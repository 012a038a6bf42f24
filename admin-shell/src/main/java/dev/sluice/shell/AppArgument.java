package dev.sluice.shell;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Adds {@code --app} to the commands that, as in Pegasus, take the app from their first argument or from {@code use}. */
final class AppArgument {
    static final String NAME = "--app";

    private static final String LABEL = "<app_name>";

    /** The value of {@code --app} where it overrides {@code use}. */
    private record Selection(String app) {}

    private AppArgument() {}

    static boolean isFirstParameter(CommandSpec command) {
        return !command.positionalParameters().isEmpty()
                && command.positionalParameters().get(0).paramLabel().equals(LABEL);
    }

    /** For a command that works on the selected app; see {@link #selection}. */
    static void addAsSelection(CommandSpec command) {
        command.addOption(option(command, "App name (default in the shell: the app selected with 'use').")
                .type(Selection.class)
                .converters(text -> new Selection(QuotedWords.unmask(text)))
                .build());
        if (!command.positionalParameters().isEmpty()) {
            command.preprocessor((stack, spec, argument, info) -> {
                // Picocli would read the key -abc as the app bc. The stack has the first word last.
                for (String word : stack.subList(stack.lastIndexOf("--") + 1, stack.size())) {
                    if (word.matches("(?s)-j*a[^=].*")) {
                        throw new ParameterException(
                                command.commandLine(),
                                "Unknown option: '" + word + "'; put -- before such a key or value");
                    }
                }
                return false;
            });
        }
    }

    /** The app to select while the parsed command runs. */
    static Optional<String> selection(ParseResult root) {
        Object value = root.hasSubcommand() ? root.subcommand().matchedOptionValue(NAME, null) : null;
        return value instanceof Selection selection ? Optional.of(selection.app()) : Optional.empty();
    }

    /** The option is rewritten before parsing, because it shifts the other parameters. The parser refuses any that remains. */
    static void addAsFirstParameter(CommandSpec command) {
        OptionSpec option = option(command, "Alternative to " + LABEL + ".")
                .type(String.class)
                .parameterConsumer((rest, argument, spec) -> {
                    throw new ParameterException(command.commandLine(), "name the app once, as " + NAME + " NAME");
                })
                .build();
        command.addOption(option);
        command.preprocessor((stack, spec, argument, info) -> {
            Collections.reverse(stack);
            moveToFront(stack, command, List.of(option.names()));
            Collections.reverse(stack);
            return false;
        });
    }

    private static void moveToFront(List<String> words, CommandSpec command, List<String> names) {
        boolean takesSeveral = command.positionalParameters().get(0).isMultiValue();
        List<String> apps = new ArrayList<>();
        int i = 0;
        while (i < words.size() && !words.get(i).equals("--") && (takesSeveral || apps.isEmpty())) {
            String[] parts = words.get(i).split("=", 2);
            boolean hasValue = parts.length == 2
                    || (i + 1 < words.size() && !words.get(i + 1).startsWith("-"));
            if (names.contains(parts[0]) && hasValue) {
                words.remove(i);
                String value = parts.length == 2 ? parts[1] : words.remove(i);
                apps.addAll(takesSeveral ? List.of(value.split(",", -1)) : List.of(value));
            } else {
                i++;
            }
        }
        words.addAll(0, apps.stream().map(QuotedWords::asValue).toList());
    }

    private static OptionSpec.Builder option(CommandSpec command, String description) {
        return (command.optionsMap().containsKey("-a") ? OptionSpec.builder(NAME) : OptionSpec.builder("-a", NAME))
                .paramLabel(LABEL)
                .arity("1")
                .initialValue(null)
                .hasInitialValue(true)
                .description(description);
    }
}
