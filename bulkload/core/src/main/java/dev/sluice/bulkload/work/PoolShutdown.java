package dev.sluice.bulkload.work;

import dev.sluice.common.Internal;
import java.util.concurrent.ExecutorService;

/** Shuts down pools whose threads may hang in a store. */
@Internal
public final class PoolShutdown {
    private PoolShutdown() {}

    /**
     * Rejects new tasks, and interrupts the running ones from another thread. Interrupting a thread closes the file that it reads, which
     * blocks until the read returns.
     */
    public static void withoutWaiting(ExecutorService threads) {
        if (!threads.isShutdown()) {
            threads.shutdown();
            new LoadThreads("shutdown-").newThread(threads::shutdownNow).start();
        }
    }
}
