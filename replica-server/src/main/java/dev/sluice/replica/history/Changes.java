package dev.sluice.replica.history;

/**
 * Summarizes the changes to a partition during a period.
 *
 * @param writes the rows that clients wrote or deleted, and their deletes and expiries of entities
 * @param isCountIncomplete true if {@code writes} omits writes from before the engine began to count
 * @param lastWriteMs an upper bound for the time of the last write; 0 if there is none
 * @param lastGuardedMs the same for {@link GuardedWrites}
 * @param mergedRows the rows and deletes that loads merged
 */
public record Changes(long writes, boolean isCountIncomplete, long lastWriteMs, long lastGuardedMs, long mergedRows) {
    static final Changes NONE = new Changes(0, false, 0, 0, 0);

    /** An unknown number of writes, none of them after the given time. */
    static Changes uncountedUntil(long lastWriteMs) {
        return new Changes(0, true, lastWriteMs, 0, 0);
    }

    /** True if there are more writes than {@link #writes} says. */
    boolean hasUncountedWrites() {
        return isCountIncomplete || (hasWrites() && writes == 0);
    }

    public boolean hasWrites() {
        return lastWriteMs > 0;
    }

    Changes plus(Changes other) {
        return new Changes(
                writes + other.writes,
                isCountIncomplete || other.isCountIncomplete,
                Math.max(lastWriteMs, other.lastWriteMs),
                Math.max(lastGuardedMs, other.lastGuardedMs),
                mergedRows + other.mergedRows);
    }

    Changes withMergedRows(long rows) {
        return new Changes(writes, isCountIncomplete, lastWriteMs, lastGuardedMs, rows);
    }

    /** The changes that may precede a time, if {@code laterWrites} of the writes follow it. */
    Changes before(long timeMs, long laterWrites) {
        return new Changes(
                writes - laterWrites,
                isCountIncomplete,
                Math.min(lastWriteMs, timeMs - 1),
                Math.min(lastGuardedMs, timeMs - 1),
                mergedRows);
    }

    /** The changes at or after a time: the complement of {@link #before}. */
    Changes since(long timeMs, long laterWrites) {
        return new Changes(laterWrites, false, lastWriteMs, lastGuardedMs >= timeMs ? lastGuardedMs : 0, 0);
    }
}
