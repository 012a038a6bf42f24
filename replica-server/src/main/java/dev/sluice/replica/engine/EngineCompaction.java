package dev.sluice.replica.engine;

import java.util.Optional;

/** Compacts an engine's current generation, and tells whether that is worthwhile. */
public interface EngineCompaction {
    /** The target level with which {@link #compact} lets the engine choose. */
    int ANY_LEVEL = -1;

    /**
     * Compacts the current generation level by level, to reclaim the space of overwritten and deleted rows and reduce read amplification.
     * May take hours, and runs concurrently with reads, writes and publishes. Throws if it is cancelled by {@link Engine#close} or a generation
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
}
