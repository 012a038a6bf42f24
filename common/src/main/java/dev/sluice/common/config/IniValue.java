package dev.sluice.common.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A value in an INI file: plain text, or quoted text in which {@code #} and {@code ;} do not start a comment. Several quoted strings
 * separated by commas form a list.
 *
 * @param isCut whether plain text was ended by a comment that may have been intended as part of the value
 */
record IniValue(String text, boolean isCut) {
    private static final Pattern QUOTED_ELEMENT = Pattern.compile(",\\s*\"[^\"]*\"\\s*(,|$)");

    private static final Pattern QUOTED = Pattern.compile("(?s)([\"'])(?:\\\\.|(?!\\1)[^\\\\])*+\\1");

    /** In plain text, the library would cut a quoted part at a comment mark, and take a {@code =} before a quote for the separator. */
    private static final Pattern MISREAD_IN_PLAIN =
            Pattern.compile("\"[^\"]*\"|[\"'\\\\]|[\\p{Cntrl}&&\\P{javaWhitespace}]");

    /** Masked ASCII characters become unpaired surrogates, which no valid file contains. */
    private static final int MASK = Character.MIN_LOW_SURROGATE;

    /**
     * Prepares a value for the library, which ignores everything after a closing quote. Returns each element of a quoted list separately.
     *
     * @throws IllegalArgumentException if the value is ambiguous; the message includes the name
     */
    static List<String> guard(String name, String written) {
        if (!isQuoted(written)) {
            String masked = MISREAD_IN_PLAIN.matcher(written).replaceAll(part -> mask(part.group()));
            return List.of(masked.replaceAll("\n(?=[#;])", " ").replace("\n", mask("\n")));
        }
        List<String> elements = new ArrayList<>();
        String rest = written;
        while (true) {
            Matcher element = QUOTED.matcher(rest);
            if (!element.lookingAt()) {
                throw new IllegalArgumentException(
                        name + ": the value has an opening " + rest.charAt(0) + " but no closing quote");
            }
            elements.add(element.group().replace("\n", mask("\n")));
            String after = rest.substring(element.end()).strip();
            if (after.isEmpty() || after.startsWith("#") || after.startsWith(";")) {
                return Collections.unmodifiableList(elements);
            }
            rest = after.substring(1).strip();
            if (!after.startsWith(",") || !isQuoted(rest)) {
                throw new IllegalArgumentException(name + " = " + element.group()
                        + " …: unexpected text after the closing quote; quote the entire value and escape"
                        + " inner quotes with \\, or use no quotes");
            }
        }
    }

    /** Combines the elements that the library has parsed. Throws like {@link #guard}. */
    static IniValue of(String name, String written, List<String> elements) {
        if (elements.size() > 1 && elements.stream().anyMatch(each -> each.contains(","))) {
            throw new IllegalArgumentException(
                    name + ": a quoted list element contains a comma, which would split it into two elements");
        }
        String text = unmask(String.join(",", elements));
        if (isQuoted(written)) {
            return new IniValue(text, false);
        }
        text = text.strip();
        if (QUOTED_ELEMENT.matcher(text).find()) {
            throw new IllegalArgumentException(
                    name + " = " + text + ": only some list elements are quoted; quote all of them or none");
        }
        return new IniValue(text, !text.equals(written));
    }

    /** Hides the characters from the library's syntax. */
    static String mask(String text) {
        return map(text, c -> c < 128 ? MASK + c : c);
    }

    static String unmask(String text) {
        return map(text, c -> c >= MASK && c < MASK + 128 ? c - MASK : c);
    }

    /** Formats text so that {@link IniFile} parses it back, quoting it only if necessary. */
    static String write(String text) {
        return tryWrite(text)
                .orElseThrow(
                        () -> new ConfigException(
                                "'" + text
                                        + "' cannot be written to a configuration file: it has a line break, or backslashes before both kinds of quote or at its end"));
    }

    /** Like {@link #write}; empty if the syntax cannot express the text. */
    static Optional<String> tryWrite(String text) {
        return Stream.of(text, inQuotes(text, "\""), inQuotes(text, "'"))
                .filter(written -> isReadAs(written, text))
                .findFirst();
    }

    private static String inQuotes(String text, String quote) {
        return quote + text.replace(quote, "\\" + quote) + quote;
    }

    private static boolean isReadAs(String written, String text) {
        if (written.lines().count() > 1 || !written.equals(written.strip()) || IniFile.hasContinuation(written)) {
            return false;
        }
        try {
            return IniFile.parse("", "name = " + written).get(0).value().equals(new IniValue(text, false));
        } catch (ConfigException e) {
            return false;
        }
    }

    private static boolean isQuoted(String text) {
        return text.startsWith("\"") || text.startsWith("'");
    }

    private static String map(String text, IntUnaryOperator change) {
        int[] codePoints = text.codePoints().map(change).toArray();
        return new String(codePoints, 0, codePoints.length);
    }
}
