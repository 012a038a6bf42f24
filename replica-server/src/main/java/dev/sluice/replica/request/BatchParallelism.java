package dev.sluice.replica.request;

/**
 * Decides how many parts of one batch read run at once. While single reads arrive, a batch leaves them one core: a woken thread would
 * otherwise wait for the end of a part's time slice, which is many times as long as a single read. Thread-safe.
 */
final class BatchParallelism {
    /** One less than the default size of the read pool. */
    private static final int PARTS_MAX = 3;

    private static final long RESERVE_MS = 100;

    private final int cores;
    private volatile long reservedUntilMs = Long.MIN_VALUE;

    BatchParallelism(int cores) {
        this.cores = cores;
    }

    void onSingleRead(long nowMs) {
        // All network threads call this, and rarely need to write.
        if (reservedUntilMs < nowMs + RESERVE_MS / 2) {
            reservedUntilMs = nowMs + RESERVE_MS;
        }
    }

    int partsAtOnce(long nowMs) {
        return Math.max(1, Math.min(PARTS_MAX, nowMs < reservedUntilMs ? cores - 1 : cores));
    }
}
