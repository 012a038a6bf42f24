package dev.sluice.replica.engine;

import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;

/** Applies mutations to an engine. A single owner calls these methods, in decree order. */
public interface EngineWriter {
    /**
     * Declares that all rows will be applied in key order until the engine is closed. Their files cannot overlap, so writes need not wait
     * for compactions.
     */
    void expectSortedRows();

    /**
     * Applies rows atomically. {@code decree} must be {@link EngineStatus#appliedDecree} + 1. On a write stall it throws {@link
     * EngineException.Kind#BUSY} instead of blocking, and the caller should retry soon.
     *
     * @param timeMs the mutation's timestamp, for the write history
     */
    void apply(long decree, long timeMs, List<RowChange> rows);

    /** Applies rows without advancing the clock of the write history. */
    default void apply(long decree, List<RowChange> rows) {
        apply(decree, 0, rows);
    }

    /** Starts, trims, pins or ends the write history at a decree. Otherwise behaves like {@link #apply} without rows. */
    void markHistory(long decree, long timeMs, HistoryMark mark);

    /** Ends an epoch at a decree. Otherwise behaves like {@link #apply} without rows. */
    void mark(long decree, long epoch);

    /**
     * Applies a publish exactly once: the staged files are added to the rows ({@code merge}), or another generation becomes current and the
     * previous one is kept ({@code replace}, {@code rollback}). Replaying it with the same or an older load id only advances the decree,
     * even after a crash. The staged files are not modified, and may be deleted once {@link EngineStatus#durableDecree} has reached the decree. The
     * caller must have fsynced the log through the decree.
     *
     * <p>If the write history is pinned for the load, the pinned writes override the result in the same atomic step.
     */
    void publish(long decree, long timeMs, Publish publish, List<Path> stagedFiles);

    /** Applies a publish that has no timestamp. */
    default void publish(long decree, Publish publish, List<Path> stagedFiles) {
        publish(decree, 0, publish, stagedFiles);
    }
}
