package dev.sluice.bulkload.write;

import dev.sluice.bulkload.build.BuildProgress;
import dev.sluice.bulkload.build.BuildProgress.Phase;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.common.Internal;
import java.util.function.Consumer;

/** Tracks a build's progress from several threads, and reports it to a listener one call at a time. */
@Internal
public final class BuildProgressTracker {
    private final Consumer<BuildProgress> listener;
    private Phase phase = Phase.READING;
    private long rowsRead;
    private long inputBytesRead;
    private long inputBytesTotal;
    private long rowsWritten;
    private long sstBytesWritten;

    public BuildProgressTracker(Consumer<BuildProgress> listener) {
        this.listener = listener;
    }

    public synchronized void onPhase(Phase next) {
        phase = next;
        report();
    }

    synchronized void onRead(long rows, RowSource source) {
        rowsRead = rows;
        inputBytesRead = source.bytesRead();
        inputBytesTotal = source.bytesTotal();
        report();
    }

    public synchronized void onRowsRead(long rowsSoFar) {
        rowsRead = rowsSoFar;
        report();
    }

    public synchronized void onRowsWritten(long rows) {
        rowsWritten += rows;
        report();
    }

    synchronized void onFileWritten(long bytes) {
        sstBytesWritten += bytes;
        report();
    }

    private void report() {
        listener.accept(
                new BuildProgress(phase, rowsRead, inputBytesRead, inputBytesTotal, rowsWritten, sstBytesWritten));
    }
}
