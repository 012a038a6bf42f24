package dev.sluice.bulkload.input.column;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.common.view.CountFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The columns that hold the keys, the value, the expiry and the delete flag: each a 0-based index, {@link #NONE} or {@link #WHOLE_ROW}.
 *
 * @param isExpireAt true if the column {@code ttl} holds expiry times instead of lifetimes
 */
public record ColumnIndexes(int hashKey, int sortKey, int value, int ttl, boolean isExpireAt, int delete) {
    public static final int NONE = -1;
    public static final int WHOLE_ROW = -2;
    public static final String NO_HEADER_ADVICE = "; if this line is data rather than a header, use --no-header";

    public static final int NAMES_SHOWN_MAX = 20;

    /** Resolves the columns against a header. */
    public static ColumnIndexes named(Columns columns, List<String> names) throws IOException {
        return of(columns, names, names.size());
    }

    /** Resolves the columns without a header: by number, or by default in the order hash key, [sort key,] value[, TTL]. */
    public static ColumnIndexes numbered(Columns columns, int count, DirectoryColumns directories) throws IOException {
        if (!isDefault(columns)) {
            return named(columns, directories.appendedTo(Collections.nCopies(count, "")));
        }
        if (count < 2 || count > 4) {
            throw new IOException("the input has "
                    + CountFormat.of(count, "column")
                    + " and the hash key and value columns are not specified: specify their numbers, e.g."
                    + " --hash-key=1 --value=2");
        }
        return new ColumnIndexes(0, count > 2 ? 1 : NONE, count > 2 ? 2 : 1, count > 3 ? 3 : NONE, false, NONE);
    }

    private static ColumnIndexes of(Columns columns, List<String> names, int count) throws IOException {
        int hashKey = require(names, count, columns.hashKey(), "hash key", "--hash-key");
        int sortKey = find(names, count, columns.sortKey(), columns.isSortKeyRequired(), "sort key", "--sort-key");
        int value = columns.value().equals(Columns.WHOLE_ROW)
                ? WHOLE_ROW
                : find(names, count, columns.value(), columns.isValueRequired(), "value", "--value");
        int delete = find(names, count, columns.delete(), true, "delete flag", "--delete");
        int ttl = find(names, count, columns.ttlSeconds(), columns.isTtlRequired(), "ttl", "--ttl");
        int expireAt =
                find(names, count, columns.expireAt(), columns.isExpireAtRequired(), "expiry time", "--expire-at");
        if (ttl != NONE && expireAt != NONE) {
            throw new UnclearHeaderException(bothExpiries(columns));
        }
        return new ColumnIndexes(hashKey, sortKey, value, Math.max(ttl, expireAt), expireAt != NONE, delete);
    }

    public static String bothExpiries(Columns columns) {
        return "has both " + columns.ttlSeconds() + " and " + columns.expireAt()
                + ": select one with --ttl or --expire-at";
    }

    /** Describes the mapping for {@link dev.sluice.bulkload.build.RowSource#description}. Columns without a name are shown by number. */
    public Map<String, String> describe(List<String> names) {
        Map<String, String> mapping = new LinkedHashMap<>();
        mapping.put("hash key", describe(names, hashKey));
        mapping.put("sort key", describe(names, sortKey));
        mapping.put("value", describe(names, value));
        mapping.put(isExpireAt ? "expire at" : "ttl", describe(names, ttl));
        if (delete != NONE) {
            mapping.put("delete", describe(names, delete));
        }
        return mapping;
    }

    private static String describe(List<String> names, int index) {
        if (index < 0) {
            return index == NONE ? "none" : "the whole row";
        }
        String number = "column " + (index + 1);
        return index < names.size() && !names.get(index).isEmpty() ? names.get(index) + " (" + number + ")" : number;
    }

    private static int find(
            List<String> names, int count, String column, boolean isRequired, String role, String option)
            throws IOException {
        if (column.isEmpty()) {
            return NONE;
        }
        return isRequired ? require(names, count, column, role, option) : byName(names, column, option);
    }

    private static int require(List<String> names, int count, String column, String role, String option)
            throws IOException {
        int byName = byName(names, column, option);
        if (byName != NONE) {
            return byName;
        }
        if (isNumber(column)) {
            int number = Integer.parseInt(column);
            if (number >= 1 && number <= count) {
                return number - 1;
            }
        }
        if (names.contains("\\N")) {
            throw new UnclearHeaderException(
                    "the input has no column " + column + " for the " + role
                            + ", but has a field \\N, which is a database NULL marker: use --format=postgres or --format=mysql");
        }
        String found = names.stream().allMatch(String::isEmpty)
                ? "specify columns by number, starting at 1, e.g. " + option + "=1"
                : "named " + formatForMessage(names) + ". To select another column, use " + option + "=<column>"
                        + NO_HEADER_ADVICE;
        throw new IOException("the input has no column " + column + " for the " + role + ": it has "
                + CountFormat.of(count, "column") + ", " + found);
    }

    public static boolean isNumber(String column) {
        return !column.isEmpty() && column.length() < 10 && column.chars().allMatch(c -> c >= '0' && c <= '9');
    }

    /** Prefers an exact match, then one that ignores case and separators: {@code Hash Key} for {@code hash_key}. */
    private static int byName(List<String> names, String column, String option) throws IOException {
        List<Integer> same = new ArrayList<>();
        List<Integer> similar = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            if (names.get(i).equals(column)) {
                same.add(i);
            } else if (ColumnName.isSimilar(names.get(i), column)) {
                similar.add(i);
            }
        }
        List<Integer> found = same.isEmpty() ? similar : same;
        if (found.size() > 1) {
            throw new UnclearHeaderException("the header has " + found.size() + " columns named "
                    + ColumnName.formatForMessage(names.get(found.get(0))) + ", number " + (found.get(0) + 1)
                    + " and number "
                    + (found.get(1) + 1)
                    + ": select one by number, e.g. " + option + "=" + (found.get(0) + 1));
        }
        return found.isEmpty() ? NONE : found.get(0);
    }

    public static String formatForMessage(List<String> names) {
        String shown = names.stream()
                .limit(NAMES_SHOWN_MAX)
                .map(ColumnName::formatForMessage)
                .toList()
                .toString();
        return names.size() <= NAMES_SHOWN_MAX ? shown : shown + " and more";
    }

    /** The header is ambiguous. */
    public static final class UnclearHeaderException extends IOException {
        private static final long serialVersionUID = 1;

        public UnclearHeaderException(String message) {
            super(message);
        }
    }

    /** Avoids {@link Columns#equals}, whose first call costs a command 20 ms. */
    private static boolean isDefault(Columns columns) {
        return columns.hashKey().equals(Columns.DEFAULTS.hashKey())
                && columns.sortKey().equals(Columns.DEFAULTS.sortKey())
                && columns.value().equals(Columns.DEFAULTS.value())
                && columns.ttlSeconds().equals(Columns.DEFAULTS.ttlSeconds())
                && columns.delete().isEmpty()
                && !columns.isSortKeyRequired()
                && !columns.isTtlRequired()
                && !columns.isExpireAtRequired();
    }
}
