package dev.sluice.bulkload.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.Internal;
import dev.sluice.common.text.ControlCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds keys that clients are unlikely to ask for in their stored form, and keeps the first of each kind. Not thread-safe. */
@Internal
public final class SurprisingKeys {
    private static final int BYTES_SHOWN_MAX = 80;
    private static final int FLOAT_BYTES_MAX = 32;
    private static final Pattern WITH_EXPONENT = Pattern.compile("-?[1-9](\\.[0-9]+[eE]\\+?|[eE]\\+)[0-9]+");

    private @Nullable String asFloat;
    private @Nullable String withFloatPart;
    private @Nullable String withEscape;

    public void addHashKey(byte[] text, int from, int length) {
        int end = from + length;
        int part = from;
        for (int at = from; at <= end; at++) {
            if (at == end || text[at] == ':') {
                if (withFloatPart == null && isWholeFloat(text, part, at)) {
                    withFloatPart = show(text, from, length);
                }
                part = at + 1;
            } else if (text[at] == '%' && withEscape == null) {
                withEscape = show(text, from, length);
            }
        }
        if (withFloatPart != null) {
            addColumn(text, from, length);
        }
    }

    /** Examines a key that is a single column, or a column of a key template. */
    public void addColumn(byte[] text, int from, int length) {
        if (asFloat == null && isWholeFloat(text, from, from + length)) {
            asFloat = show(text, from, length);
        }
    }

    public void addAll(RowBlock block) {
        SurprisingKeys later = block.surprisingKeys();
        asFloat = asFloat == null ? later.asFloat : asFloat;
        withFloatPart = withFloatPart == null ? later.withFloatPart : withFloatPart;
        withEscape = withEscape == null ? later.withEscape : withEscape;
    }

    /**
     * Returns the warnings.
     *
     * @param keyColumns the columns of the hash key; empty if it is a template
     * @param templateAdvice tells the user how to switch to the given key template
     */
    public List<String> warnings(List<String> keyColumns, UnaryOperator<String> templateAdvice) {
        boolean isJoined = keyColumns.size() > 1;
        List<String> warnings = new ArrayList<>();
        String number = isJoined && asFloat == null ? withFloatPart : asFloat;
        if (number != null) {
            warnings.add(
                    "keys such as " + number
                            + " are stored as floating-point numbers, so a read of the integer finds nothing: cast the column to an integer in the export");
        }
        if (isJoined && withEscape != null) {
            warnings.add("joined keys such as " + withEscape
                    + " have a colon escaped as %3A, or a percent sign as %25: read them in that form, or, to store them verbatim, "
                    + KeyTemplate.joining(keyColumns)
                            .map(templateAdvice)
                            .map(ControlCharacters::escape)
                            .orElse("join the columns in the export"));
        }
        return warnings;
    }

    /** Recognizes {@code 42.0} and {@code 1e+16}. */
    private static boolean isWholeFloat(byte[] text, int from, int to) {
        int first = from < to && text[from] == '-' ? from + 1 : from;
        int point = first;
        while (point < to && text[point] >= '0' && text[point] <= '9') {
            point++;
        }
        if (point == first
                || point + 1 >= to
                || to - from > FLOAT_BYTES_MAX
                || (text[point] != '.' && text[point + 1] != '+')) {
            return false;
        }
        int zeros = point + 1;
        while (zeros < to && text[zeros] == '0') {
            zeros++;
        }
        return zeros == to
                || (point == first + 1
                        && WITH_EXPONENT
                                .matcher(new String(text, from, to - from, UTF_8))
                                .matches());
    }

    private static String show(byte[] text, int from, int length) {
        return ControlCharacters.escape(new String(text, from, Math.min(length, BYTES_SHOWN_MAX), UTF_8));
    }
}
