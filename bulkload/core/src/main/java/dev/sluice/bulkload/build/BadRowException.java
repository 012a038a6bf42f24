package dev.sluice.bulkload.build;

/** An input row is invalid. The source remains usable and continues with the next row. */
public final class BadRowException extends Exception {
    private final BadRow row;

    public BadRowException(long line, String reason) {
        super("line " + line + ": " + reason);
        this.row = new BadRow(line, reason);
    }

    public BadRow row() {
        return row;
    }
}
