package dev.sluice.bulkload.input.column;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.Row;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads the column that marks deletes. Only booleans are accepted, because guessing wrongly either loses a row or keeps a deleted one. */
public final class DeleteFlag {
    private DeleteFlag() {}

    /** A null or empty field is false. */
    public static boolean isSet(long line, byte @Nullable [] field) throws BadRowException {
        if (field == null || field.length == 0) {
            return false;
        }
        String text = new String(field, UTF_8);
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "t", "yes", "y", "1" -> true;
            case "false", "f", "no", "n", "0", "" -> false;
            default ->
                throw new BadRowException(
                        line,
                        "the delete column is '" + ColumnName.formatForMessage(text)
                                + "', expected true, t, yes, y or 1 for a delete, and false, f, no, n, 0 or nothing"
                                + " for a record to store");
        };
    }

    /** Makes the delete of a key, which is validated like a row's. */
    public static Row row(ExpiryParser rows, long line, byte @Nullable [] hashKey, byte @Nullable [] sortKey)
            throws BadRowException {
        return rows.delete(line, hashKey, sortKey);
    }

    /** The error for a row that is not a delete, in an input without a value column. */
    public static BadRowException noValue(long line) {
        return new BadRowException(line, "is not a delete, but the input has no value column: select one with --value");
    }
}
