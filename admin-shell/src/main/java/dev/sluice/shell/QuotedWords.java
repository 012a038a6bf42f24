package dev.sluice.shell;

import dev.sluice.shell.CommandTokenizer.Word;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Keeps picocli from taking a quoted word such as {@code '-j'} for an option. The word gets a prefix, which is removed when the word is
 * converted to a value.
 */
final class QuotedWords {
    /** Ends in an unpaired surrogate and a dash, so it occurs in no decoded input. */
    private static final String MASKED_DASH = (char) 0xD800 + "-";

    /** Picocli accepts negative numbers as values. */
    private static final Pattern NUMBER = Pattern.compile("-[0-9]{1,18}");

    private QuotedWords() {}

    /** Applies to the subcommands that have been added so far. */
    static void install(CommandLine commands) {
        commands.registerConverter(String.class, QuotedWords::unmask);
        commands.registerConverter(Path.class, text -> Path.of(unmask(text)));
    }

    /** Returns the arguments for picocli. Quoted options remain options if the command has no place for them as values. */
    static String[] mask(CommandLine commands, List<Word> words) {
        CommandLine command = commands.getSubcommands().get(words.get(0).text());
        String[] arguments = new String[words.size()];
        for (int i = 0; i < arguments.length; i++) {
            String text = words.get(i).text();
            boolean isMasked = i > 0
                    && command != null
                    && words.get(i).startsQuoted()
                    && text.startsWith("-")
                    && !NUMBER.matcher(text).matches()
                    && canBeValue(command.getCommandSpec(), arguments[i - 1]);
            arguments[i] = isMasked ? asValue(text) : text;
        }
        String[] plain = words.stream().map(Word::text).toArray(String[]::new);
        if (Arrays.equals(arguments, plain)) {
            return plain;
        }
        boolean hasNoPlace = findError(commands, arguments)
                .filter(UnmatchedArgumentException.class::isInstance)
                .isPresent();
        return hasNoPlace && findError(commands, plain).isEmpty() ? plain : arguments;
    }

    private static Optional<ParameterException> findError(CommandLine commands, String[] arguments) {
        try {
            commands.parseArgs(arguments);
            return Optional.empty();
        } catch (ParameterException e) {
            return Optional.of(e);
        }
    }

    /** Masks a word that picocli might take for an option. */
    static String asValue(String text) {
        return text.startsWith("-") ? MASKED_DASH + text.substring(1) : text;
    }

    /** Restores the words in a value or in an error message. */
    static String unmask(String text) {
        return text.replace(MASKED_DASH, "-");
    }

    /** Where no value is possible, a quoted option remains an option. */
    private static boolean canBeValue(CommandSpec command, String previous) {
        OptionSpec option = command.optionsMap().get(previous);
        return !command.positionalParameters().isEmpty()
                || (option != null && option.arity().max() > 0);
    }
}
