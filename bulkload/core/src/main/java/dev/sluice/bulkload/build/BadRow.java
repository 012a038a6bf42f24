package dev.sluice.bulkload.build;

/** A skipped input row: the 1-based line on which it starts, and why it is invalid. */
public record BadRow(long line, String reason) {
    @Override
    public String toString() {
        return "line " + line + ": " + reason;
    }
}
