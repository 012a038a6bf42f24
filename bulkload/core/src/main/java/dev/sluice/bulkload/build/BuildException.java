package dev.sluice.bulkload.build;

import java.util.List;
import java.util.stream.Collectors;

/** The input has more bad rows than the build may skip. The build leaves nothing in the store. */
public final class BuildException extends Exception {
    private final List<BadRow> firstBadRows;

    public BuildException(long badRows, long badRowsMax, List<BadRow> firstBadRows) {
        super(badRows + " bad records, at most " + badRowsMax + " may be skipped: "
                + firstBadRows.stream().map(BadRow::toString).collect(Collectors.joining("; ")));
        this.firstBadRows = List.copyOf(firstBadRows);
    }

    /** The first bad rows; there may be more. */
    public List<BadRow> firstBadRows() {
        return firstBadRows;
    }
}
