package dev.sluice.bulkload.input.text;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The syntax that separates records and fields.
 *
 * @param delimiterText the field separator; equal to the line end if each line is a single field
 * @param hasQuotes true if a double-quoted field may contain delimiters, line breaks and doubled quotes
 * @param skipsBlanks true to strip spaces next to delimiters
 * @param lineEnd a line feed (preceding carriage returns are dropped) or a carriage return
 * @param isMysql true for {@code MysqlText}: a backslash protects the next byte, and every byte of a field is data
 */
public record RecordSyntax(
        String delimiterText, boolean hasQuotes, boolean skipsBlanks, byte lineEnd, boolean isMysql) {
    /** Each line is a record with one field. */
    public static final RecordSyntax LINES = new RecordSyntax("\n", false, false, (byte) '\n', false);

    /** The delimiter's first byte, which is usually its only one. */
    public byte delimiter() {
        return delimiterBytes()[0];
    }

    public byte[] delimiterBytes() {
        return delimiterText.getBytes(UTF_8);
    }

    /** Avoids {@link #equals}, whose first call costs a command 20 ms. */
    public boolean isSame(RecordSyntax other) {
        return delimiterText.equals(other.delimiterText)
                && hasQuotes == other.hasQuotes
                && skipsBlanks == other.skipsBlanks
                && lineEnd == other.lineEnd
                && isMysql == other.isMysql;
    }
}
