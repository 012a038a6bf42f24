package dev.sluice.replica.engine;

import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The rows of one partition, and the decree at which they stand.
 *
 * <p>One owner applies mutations, in decree order; reads may come from any thread. Everything that fails with the disk or
 * the data throws {@link EngineException}. After {@link EngineException.Kind#DISK} the rows can still be read; the engine takes
 * writes again once a flush succeeds, or else when it is opened anew.
 */
public interface Engine extends ReadableRows, AutoCloseable {
    /** Decree of the last mutation applied; 0 for none. */
    long appliedDecree();

    /** Decree up to which everything survives a crash. Never above {@link #appliedDecree}. */
    long durableDecree();

    /** The last epoch that ended here, by {@link #mark} or a publish; 0 for none. Counts what was applied, durable or not. */
    long epoch();

    /** Id of the last load published here; 0 for none. Counts what was applied, durable or not. */
    long publishedLoadId();

    /**
     * Applies rows at a decree, atomically. {@code decree} must be {@link #appliedDecree} + 1. Does not wait for background work:
     * throws {@link EngineException.Kind#BUSY} instead, and is to be called again soon.
     */
    void apply(long decree, List<RowChange> rows);

    /** Ends an epoch at a decree. For the rest as {@link #apply}, without rows. */
    void mark(long decree, long epoch);

    /**
     * Removes those of the rows that are there and have expired at {@code expiryNow} (seconds since 2016); returns how many.
     * The decree stays: nobody sees an expired row, so replicas that hold it and others that do not are equal. Called by the
     * owner, between two mutations, so that a row which was written anew is not taken for the old one.
     */
    int removeExpired(List<byte[]> keys, int expiryNow);

    /**
     * Makes everything applied durable, rows and decree together; returns the durable decree. May take long: called from
     * a maintenance pool, alongside {@link #apply}.
     */
    long flush();

    /**
     * Prepares a publish so that the critical step is short. For {@code merge} it links the staged files and caches their indexes,
     * for {@code behind} it also filters them, for {@code replace} it fills a hidden generation, and for a rollback it checks that
     * the generation is kept. Runs on a maintenance pool, may be repeated, and may be left out.
     *
     * <p>It promises no durability. It flushes only if the publish would otherwise have to: when rows or an earlier publish are not
     * durable yet. Callers that need a durable decree use {@link #flush}.
     */
    void preparePublish(Publish publish, List<Path> stagedFiles);

    /**
     * Applies a publish at a decree: the staged files become part of the rows ({@code merge}) or all of them ({@code
     * replace}, {@code rollback}: the generation before is kept), exactly once. Applied again with the same or
     * an older load id it only moves the decree, whatever crashed in between. The staged files are left as they are; they
     * may be deleted once {@link #durableDecree} has passed the decree. The caller has fsynced the log through the decree.
     */
    void publish(long decree, Publish publish, List<Path> stagedFiles);

    /**
     * Why these files cannot be loaded with mode {@code behind}: the engine does not allow it, or two of the files overlap. Empty if
     * they can. The answer does not depend on the rows in the engine.
     */
    Optional<String> findBehindConflict(List<Path> stagedFiles);

    /** The generations that are kept, the current one among them, by id. */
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
     * Drops a generation that is not current; snapshots of it stay readable, and its space is free after the last of them.
     * False if it is current or not kept.
     */
    boolean dropGeneration(long id);

    /**
     * The rows as they were before, or are since, a load of mode {@code replace}.
     *
     * @param id of the load that made it; 0 for what a replica begins with
     * @param writes rows written to it since it became current, by clients and by loads; 0 for one that is not
     */
    record GenerationInfo(long id, boolean isCurrent, long writes) {}

    /** About how many rows there are, for those who show progress; 0 if the engine cannot tell. */
    default long rowsGuess() {
        return 0;
    }

    /** What it takes of disk and memory; {@link EngineSize#UNKNOWN} if the engine cannot tell. */
    default EngineSize size() {
        return EngineSize.UNKNOWN;
    }

    /**
     * Rewrites the rows of the current generation, level by level, so that what was overwritten or removed takes no space
     * and reads have fewer files to look into. May take hours; reads, writes and publishes go on beside it. Throws if
     * it is cut short, by {@link #close} or by another generation that becomes current; a part of it may be done then.
     *
     * @param targetLevel where the rows are to lie afterwards, from 1; {@link #ANY_LEVEL}: where they come to lie
     * @param rewritesLast rows that lie in the lowest level already are rewritten too; many small files there are merged in any case
     */
    void compact(int targetLevel, boolean rewritesLast);

    /**
     * Why the current generation should be compacted: obsolete rows take too much of its space, or it has too many small files. Empty
     * if it need not be. Reads at most one file, and remembers what it found there.
     */
    Optional<String> findWaste();

    /** For {@link #compact}. */
    int ANY_LEVEL = -1;

    /** About so many bytes {@link #compact} writes at most before it gives back those that they take the place of. */
    long compactionBytes(boolean rewritesLast);

    /** Remembers that a compaction that was asked for has finished; durable on return, and copied with a checkpoint. */
    void noteCompaction(CompactionMark mark);

    /** What was noted last; {@link CompactionMark#NONE} if nothing was. */
    CompactionMark lastCompaction();

    /**
     * A compaction that was asked for and has finished.
     *
     * @param trigger what it was asked with ({@code manual_compact.once.trigger_time}); 0 for none
     * @param finishedAtSeconds since 1970, by the clock of the server that compacted; 0 for never
     */
    record CompactionMark(long trigger, long finishedAtSeconds) {
        public static final CompactionMark NONE = new CompactionMark(0, 0);
    }

    /**
     * Writes a copy of the durable state into a directory that does not exist yet, sharing files by hard link where it can;
     * returns the decree it stands at. Excludes {@link #publish}; flushes first.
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

    /**
     * After {@link #close}: waits until nobody uses it any more and its files are left alone; false if that takes longer
     * than the time given.
     */
    boolean awaitClosed(long timeoutMs) throws InterruptedException;
}
