package dev.sluice.meta.leader;

import java.util.concurrent.Semaphore;

/**
 * Limits the bytes of journal entries queued for the event loop. The journal is read faster than it is replayed, and may not fit in memory.
 */
final class ReplayBacklog {
    static final int BYTES_MAX = 4 << 20;
    /** Estimated memory overhead per entry. */
    private static final int ENTRY_BYTES = 500;

    private final Semaphore free = new Semaphore(BYTES_MAX);

    /** Blocks until an entry of this size fits. Returns the value to pass to {@link #leave}. */
    int enter(int entryBytes) {
        int taken = Math.min(BYTES_MAX, entryBytes + ENTRY_BYTES);
        try {
            free.acquire(taken);
            return taken;
        } catch (InterruptedException e) {
            // The journal is closing. The entry is committed regardless, so it must not be skipped.
            Thread.currentThread().interrupt();
            return 0;
        }
    }

    /** Releases an entry's share when the event loop reaches it. */
    void leave(int taken) {
        free.release(taken);
    }
}
