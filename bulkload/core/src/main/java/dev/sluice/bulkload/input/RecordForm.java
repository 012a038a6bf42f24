package dev.sluice.bulkload.input;

/**
 * What parts records and their fields.
 *
 * @param delimiter between fields; that of a text without fields is its line end
 * @param hasQuotes true if a field in double quotes may hold delimiters, line ends and doubled quotes
 * @param skipsBlanks true if blanks beside a delimiter are no part of the fields
 * @param lineEnd a line feed, before which a carriage return is dropped, or a carriage return
 */
record RecordForm(byte delimiter, boolean hasQuotes, boolean skipsBlanks, byte lineEnd) {
    /** Each line is a record with one field. */
    static final RecordForm LINES = new RecordForm((byte) '\n', false, false, (byte) '\n');
}
