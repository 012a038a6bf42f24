package dev.sluice.replica.load;

import java.util.concurrent.ThreadPoolExecutor;

/** Resizes fixed thread pools. */
public final class PoolSizes {
    private PoolSizes() {}

    /** Sets both sizes, in the order that keeps the core size within the maximum. */
    public static void set(ThreadPoolExecutor pool, int threads) {
        pool.setMaximumPoolSize(Math.max(threads, pool.getCorePoolSize()));
        pool.setCorePoolSize(threads);
        pool.setMaximumPoolSize(threads);
    }
}
