package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Predicate;

/**
 * How an export wrote a cell that text cannot hold verbatim. Each row lists its encoded cells in the column {@value #COLUMN}, as in
 * {@code hash_key=apostrophe value=base64}, so a build restores the bytes without options and without guessing.
 */
@Internal
public enum CellEncoding {
    /** An apostrophe was prepended, so that a spreadsheet does not run the cell as a formula. It is removed before any other decoding. */
    APOSTROPHE,
    /** The bytes are in Base64 (RFC 4648, with padding). */
    BASE64;

    public static final String COLUMN = "sluice_encoding";

    private static final int ENTRIES_MAX = 16;

    /** The entry that declares this encoding for a column. */
    public String entry(String column) {
        return column + suffix();
    }

    /**
     * Returns the original bytes of a cell.
     *
     * @param entries the row's cell in {@value #COLUMN}
     * @param exists whether the input has a column of that name
     */
    public static byte[] decode(byte[] cell, String column, String entries, Predicate<String> exists, long line)
            throws BadRowException {
        if (entries.isEmpty()) {
            return cell;
        }
        List<String> listed = List.of(entries.split(" ", ENTRIES_MAX));
        for (String entry : listed) {
            if (!isEntry(entry)) {
                throw new BadRowException(
                        line,
                        COLUMN
                                + " is invalid, expected entries such as value=base64 or sort_key=apostrophe, separated by spaces");
            }
            // A renamed column would silently stay encoded.
            if (!exists.test(entry.substring(0, entry.lastIndexOf('=')))) {
                throw new BadRowException(
                        line,
                        COLUMN
                                + " names a column that the input does not have: restore the column names of the export");
            }
        }
        byte[] bytes = cell;
        if (listed.contains(APOSTROPHE.entry(column))) {
            if (bytes.length == 0 || bytes[0] != '\'') {
                throw new BadRowException(
                        line, column + " does not begin with the apostrophe that " + COLUMN + " declares");
            }
            bytes = Arrays.copyOfRange(bytes, 1, bytes.length);
        }
        try {
            return listed.contains(BASE64.entry(column)) ? Base64.getDecoder().decode(bytes) : bytes;
        } catch (IllegalArgumentException e) {
            throw new BadRowException(line, column + " is not the Base64 that " + COLUMN + " declares");
        }
    }

    private static boolean isEntry(String entry) {
        return entry.endsWith(APOSTROPHE.suffix()) || entry.endsWith(BASE64.suffix());
    }

    private String suffix() {
        return this == BASE64 ? "=base64" : "=apostrophe";
    }
}
