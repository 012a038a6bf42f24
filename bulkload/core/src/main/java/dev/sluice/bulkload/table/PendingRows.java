package dev.sluice.bulkload.table;

import dev.sluice.bulkload.rows.SliceCursor;
import dev.sluice.bulkload.work.PacedSignal;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;

/** Sorted changes, positioned on the first that has not been applied. Internal. */
public final class PendingRows {
    private final SliceCursor cursor;
    private final StopSignal stop;
    private boolean hasRow;

    public PendingRows(SliceCursor cursor, StopSignal stop) throws IOException {
        this.cursor = cursor;
        this.stop = stop;
        hasRow = cursor.next();
    }

    public boolean hasRow() {
        return hasRow;
    }

    public SliceCursor row() {
        return cursor;
    }

    public void advance() throws IOException, StoppedException {
        stop.throwIfStopped();
        hasRow = cursor.next();
    }

    /** Lets the CPU budget delay work that consumes no change. */
    void pause() {
        PacedSignal.pause(stop);
    }

    /** Compares the row's key with the start of an array. The end of the changes follows every key. */
    public int compareKey(byte[] key, int length) {
        return hasRow ? cursor.compareKey(key, 0, length) : 1;
    }
}
