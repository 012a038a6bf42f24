package dev.sluice.bulkload.build;

/**
 * The progress of a build.
 *
 * @param rowsRead valid rows read from the input
 * @param inputBytesRead bytes read from the input
 * @param inputBytesTotal size of the input; 0 if unknown
 * @param rowsWritten rows written to SST files, plus the duplicates dropped while writing them
 * @param sstBytesWritten bytes of SST files written to the store
 */
public record BuildProgress(
        Phase phase, long rowsRead, long inputBytesRead, long inputBytesTotal, long rowsWritten, long sstBytesWritten) {
    /** The phases of a build, in order. */
    public enum Phase {
        /** Rows are read and sorted in runs. */
        READING,
        /** Runs are merged into larger runs because there are too many. */
        MERGING,
        /** SST files are written. */
        WRITING,
        /** The set is complete. */
        DONE
    }

    /** The estimated completed fraction, from 0 to 1. */
    public double fraction() {
        // Measured on text with short rows, reading takes about as long as writing.
        double read = inputBytesTotal == 0 ? 0 : Math.min(1.0, (double) inputBytesRead / inputBytesTotal);
        double written = rowsRead == 0 ? 0 : Math.min(1.0, (double) rowsWritten / rowsRead);
        return switch (phase) {
            case READING, MERGING -> read / 2;
            case WRITING -> (1 + written) / 2;
            case DONE -> 1;
        };
    }
}
