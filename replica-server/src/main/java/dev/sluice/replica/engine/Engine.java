package dev.sluice.replica.engine;

import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * The storage engine of one partition: its rows and the decree of the last applied mutation.
 *
 * <p>A single owner applies mutations in decree order; reads may come from any thread. Disk errors and corruption throw {@link
 * EngineException}. After {@link EngineException.Kind#DISK} the rows remain readable, and the engine accepts writes again once a flush
 * succeeds or it is reopened.
 */
public interface Engine extends ReadableRows, AutoCloseable {
    /** Decree of the last mutation applied; 0 for none. */
    long appliedDecree();

    /** Decree up to which everything survives a crash. Never above {@link #appliedDecree}. */
    long durableDecree();

    /** The last epoch ended by {@link #mark} or a publish, durable or not; 0 for none. */
    long epoch();

    /** Id of the last published load, durable or not; 0 for none. */
    long publishedLoadId();

    /**
     * Declares that all rows will be applied in key order until the engine is closed. Their files cannot overlap, so writes need not wait
     * for compactions.
     */
    void expectSortedRows();

    /**
     * Applies rows atomically. {@code decree} must be {@link #appliedDecree} + 1. On a write stall it throws {@link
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

    /** The state of the write history, durable or not. */
    WriteHistory history();

    /** The stored periods, as durable as the history. {@link ServingPeriods#of} adds the writes since they were stored. */
    ServingPeriods servingPeriods();

    /** A digest of the write history, computed by a full scan. Replicas at the same decree have the same digest. */
    EngineDigest historyDigest();

    /** Ends an epoch at a decree. Otherwise behaves like {@link #apply} without rows. */
    void mark(long decree, long epoch);

    /**
     * Removes the given rows if they have expired at {@code expiryNow} (seconds since 2016), and returns their number. The decree does not
     * change: expired rows are invisible, so replicas with and without them are equivalent. The owner calls this between mutations, so that
     * a concurrently rewritten row is not removed.
     */
    int removeExpired(List<byte[]> keys, int expiryNow);

    /**
     * Makes the applied rows and decree durable atomically, and returns the durable decree. May be slow, so it runs on a maintenance pool,
     * concurrently with {@link #apply}.
     */
    long flush();

    /**
     * Does one bounded step of the work that can precede the decision to publish: it fills the hidden generation of a {@code replace}, and
     * exports the writes that the load keeps. Returns true if another step must follow. Later calls catch up with new writes, and redo
     * what a {@link #checkpoint} has dropped. May be left out. Nothing of it is visible, or survives a restart.
     *
     * @param reserve receives the disk space that the export still needs, before each file; its exception ends the step
     */
    boolean stagePublish(Publish publish, List<Path> stagedFiles, LongConsumer reserve);

    /**
     * Prepares a publish that is about to be applied, so that the critical step is short. It completes the work of {@link #stagePublish}.
     * For {@code merge} it links the staged files and caches their indexes, for {@code behind} it also filters them, and for a rollback it
     * checks that the generation is kept. Runs on a maintenance pool, may be repeated, and may be left out.
     *
     * <p>It promises no durability. It flushes only if the publish would otherwise have to: when it ingests into unflushed rows, or an
     * earlier publish is not durable yet. Callers that need a durable decree use {@link #flush}.
     */
    void preparePublish(Publish publish, List<Path> stagedFiles);

    /** Frees the disk space of whatever was staged or prepared but not published. Does nothing once the engine is closed. */
    void discardPrepared();

    /**
     * Applies a publish exactly once: the staged files are added to the rows ({@code merge}), or another generation becomes current and the
     * previous one is kept ({@code replace}, {@code rollback}). Replaying it with the same or an older load id only advances the decree,
     * even after a crash. The staged files are not modified, and may be deleted once {@link #durableDecree} has reached the decree. The
     * caller must have fsynced the log through the decree.
     *
     * <p>If the write history is pinned for the load, the pinned writes override the result in the same atomic step.
     */
    void publish(long decree, long timeMs, Publish publish, List<Path> stagedFiles);

    /** Applies a publish that has no timestamp. */
    default void publish(long decree, Publish publish, List<Path> stagedFiles) {
        publish(decree, 0, publish, stagedFiles);
    }

    /**
     * Why these files cannot be loaded with mode {@code behind}: the engine does not allow it, or two of the files overlap. Empty if
     * they can. The answer does not depend on the rows in the engine.
     */
    Optional<String> findBehindConflict(List<Path> stagedFiles);

    /** The kept generations, including the current one, ordered by id. */
    List<GenerationInfo> generations();

    /** The order in which the generations were served; as durable as the publishes, and copied with a checkpoint. */
    default ServingOrder servingOrder() {
        return ServingOrder.EMPTY;
    }

    /** True if the generation is kept, is not current, and is known to hold no rows. */
    default boolean isEmptyGeneration(long id) {
        return false;
    }

    /**
     * Drops a generation. Its snapshots stay readable, and its space is freed when the last one closes. Returns false if the generation is
     * current or not kept.
     */
    boolean dropGeneration(long id);

    /**
     * Describes a generation: one version of the partition's rows.
     *
     * @param id the id of the {@code replace} load that created it; 0 for the initial generation
     * @param writes rows written by clients and loads since it became current; 0 if it is not current
     */
    record GenerationInfo(long id, boolean isCurrent, long writes) {}

    /** Estimated number of rows, for progress displays; 0 if unknown. */
    default long estimatedRows() {
        return 0;
    }

    /** Disk and memory usage; {@link EngineSize#UNKNOWN} if not available. */
    default EngineSize size() {
        return EngineSize.UNKNOWN;
    }

    /**
     * Compacts the current generation level by level, to reclaim the space of overwritten and deleted rows and reduce read amplification.
     * May take hours, and runs concurrently with reads, writes and publishes. Throws if it is cancelled by {@link #close} or a generation
     * switch; part of the work may be done by then.
     *
     * @param targetLevel the level to move the result to, starting at 1; {@link #ANY_LEVEL} to leave it to the engine
     * @param rewritesLast also rewrite the bottommost level; if that has many small files, they are merged regardless
     */
    void compact(int targetLevel, boolean rewritesLast);

    /**
     * Why the current generation should be compacted: obsolete rows take too much of its space, or it has too many small files. Empty
     * if it need not be. Reads at most one file, and remembers what it found there.
     */
    Optional<String> findWaste();

    /** The target level with which {@link #compact} lets the engine choose. */
    int ANY_LEVEL = -1;

    /** Estimates the maximum temporary disk space that {@link #compact} needs. */
    long compactionBytes(boolean rewritesLast);

    /** Records that a manual compaction has finished. The record is durable on return and is included in checkpoints. */
    void recordCompaction(CompactionMark mark);

    /** The last recorded manual compaction; {@link CompactionMark#NONE} if there is none. */
    CompactionMark lastCompaction();

    /**
     * A completed manual compaction.
     *
     * @param trigger its {@code manual_compact.once.trigger_time}; 0 for none
     * @param finishedAtSeconds since 1970, by the clock of the server that compacted; 0 for never
     */
    record CompactionMark(long trigger, long finishedAtSeconds) {
        public static final CompactionMark NONE = new CompactionMark(0, 0);
    }

    /**
     * Flushes and writes a RocksDB checkpoint into a new directory, using hard links where possible. Returns the checkpoint's decree.
     * Mutually exclusive with {@link #publish}.
     */
    long checkpoint(Path directory);

    /** The files that hold the durable state of all generations, in ascending order of their numbers. */
    List<StoredFile> storedFiles();

    /**
     * Verifies a file of {@link #storedFiles} or of a {@link #checkpoint} against the checksums that were made when it was written.
     * Throws {@link EngineException.Kind#DAMAGE} on a mismatch. A file that has become obsolete passes. Blocks.
     */
    void verify(Path file);

    /** The corruption that a background flush or compaction has run into, if any. Does not wait for the disk. */
    Optional<EngineException> findBackgroundDamage();

    /** Closes once the last snapshot is closed. Does not flush. */
    @Override
    void close();

    /** After {@link #close}: waits until the engine is unused and no longer touches its files. Returns false on timeout. */
    boolean awaitClosed(long timeoutMs) throws InterruptedException;
}
