package dev.sluice.bulkload.input.column;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.RowExpiry;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses an input TTL: whole seconds, with empty or 0 for no expiry. Forms such as 86400.0 and 8.64E+04 are accepted, as are durations. */
final class Ttl {
    /** Ambiguous: depending on the locale, 1.000 is a thousand or one. */
    private static final Pattern THOUSANDS = Pattern.compile("[0-9]{1,3}([.,][0-9]{3})+");

    /** As pandas, DuckDB and PostgreSQL print durations: {@code 1 day}, {@code 00:20:00}, or both. */
    private static final Pattern DAYS_AND_TIME =
            Pattern.compile("(?:([0-9]+) days?(?: |$))?(?:([0-9]+):([0-5][0-9]):([0-5][0-9](?:\\.[0-9]+)?))?");

    private Ttl() {}

    static long parse(long line, String text) throws BadRowException {
        String stripped = text.strip();
        if (stripped.isEmpty()) {
            return 0;
        }
        try {
            return Long.parseLong(stripped);
        } catch (NumberFormatException e) {
            Matcher parts = DAYS_AND_TIME.matcher(stripped);
            if (parts.matches()) {
                String time = parts.group(2) == null ? "" : parts.replaceFirst("T$2H$3M$4S");
                return ofDuration(line, stripped, "P" + Objects.requireNonNullElse(parts.group(1), "0") + "D" + time);
            }
            return stripped.startsWith("P") ? ofDuration(line, stripped, stripped) : ofDecimal(line, stripped);
        }
    }

    private static long ofDuration(long line, String text, String iso8601) throws BadRowException {
        Duration duration;
        try {
            duration = Duration.parse(iso8601);
        } catch (DateTimeParseException e) {
            throw notSeconds(line, text);
        }
        if (duration.getNano() != 0) {
            throw notSeconds(line, text);
        }
        return duration.getSeconds();
    }

    private static long ofDecimal(long line, String text) throws BadRowException {
        try {
            if (!THOUSANDS.matcher(text).matches()) {
                return new BigDecimal(text).longValueExact();
            }
        } catch (ArithmeticException | NumberFormatException e) {
            throw notSeconds(line, text);
        }
        throw notSeconds(line, text);
    }

    private static BadRowException notSeconds(long line, String text) {
        return new BadRowException(
                line,
                "ttl is '" + ColumnName.formatForMessage(text)
                        + "', expected an integer number of seconds, such as 86400"
                        + (text.matches("[0-9]{4}-.*") ? RowExpiry.TIMESTAMP_ADVICE : ""));
    }
}
