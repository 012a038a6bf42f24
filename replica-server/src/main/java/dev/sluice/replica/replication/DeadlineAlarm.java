package dev.sluice.replica.replication;

import java.util.List;

/** Tells when to search a queue for expired writes. */
final class DeadlineAlarm {
    /** A search visits the whole queue. */
    private static final long SEARCH_GAP_MS = 10;

    /** Exceeds the interval of the ticks, which are too coarse for short timeouts. */
    private static final long WAKE_AHEAD_MS = 250;

    private long earliestMs = Long.MAX_VALUE;
    private long nextSearchMs = Long.MIN_VALUE;
    private long wakeAtMs = Long.MIN_VALUE;

    void watch(long deadlineMs) {
        earliestMs = Math.min(earliestMs, deadlineMs);
    }

    /** Returns true if a deadline has passed. The caller must then watch the remaining ones again. */
    boolean takeDue(long nowMs) {
        if (nowMs < dueMs()) {
            return false;
        }
        earliestMs = Long.MAX_VALUE;
        nextSearchMs = nowMs + SEARCH_GAP_MS;
        return true;
    }

    /** Requests a tick for the next search, once. */
    List<Effect> wake(long nowMs) {
        long atMs = Math.max(nowMs + 1, dueMs());
        if (atMs > nowMs + WAKE_AHEAD_MS || (wakeAtMs > nowMs && wakeAtMs <= atMs)) {
            return List.of();
        }
        wakeAtMs = atMs;
        return List.of(new Effect.Wake(atMs - nowMs));
    }

    private long dueMs() {
        return Math.max(earliestMs, nextSearchMs);
    }
}
