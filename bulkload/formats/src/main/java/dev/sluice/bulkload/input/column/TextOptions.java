package dev.sluice.bulkload.input.column;

import java.util.List;

/**
 * The options for delimited text that the commands have beyond the released {@link dev.sluice.bulkload.build.ReadOptions}.
 *
 * @param names of the columns; empty if the header gives them
 * @param longDelimiter empty, or the delimiter of several bytes for which the other options have {@link #LONG_DELIMITER}
 * @param skippedLines at the start of each file
 */
public record TextOptions(Header header, List<String> names, String longDelimiter, int skippedLines) {
    public static final TextOptions NONE = new TextOptions(Header.OF_PROGRAM, List.of(), "", 0);

    public static final char LONG_DELIMITER = '\u001f';

    public static final String ONLY_FOR_TEXT =
            "--columns and --skip-lines apply only to delimited text, such as CSV. To select columns, use --fields";

    /** Who says whether the input has a header. */
    public enum Header {
        /** Nobody, so a first line that contradicts the default is reported. */
        ASSUMED,
        STATED,
        /** A Java program, whose statement does not cover a database's export. */
        OF_PROGRAM
    }

    /** Whether ignoring these options would read other rows than the user expects. */
    public boolean needsDelimitedText() {
        return !names.isEmpty() || skippedLines > 0;
    }
}
