package dev.sluice.replica.log;

import dev.sluice.common.time.Daemons;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that write the logs of one disk. Writes to the page cache share one thread, because they would gain nothing from more.
 * Fsyncs run concurrently, so that the file system can combine them, as when all partitions of an app log a publish or an epoch mark.
 * Each disk has its own threads, so a slow disk does not delay the others.
 */
public final class LogWriter implements Executor, AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 30;
    private static final long IDLE_SECONDS = 60;
    private static final int SYNC_THREADS = 16;

    private final ExecutorService thread;
    private final ThreadPoolExecutor syncThreads;

    /** Threads start on demand. */
    public LogWriter(String name) {
        thread = Executors.newSingleThreadExecutor(Daemons.named(name));
        syncThreads = new ThreadPoolExecutor(
                SYNC_THREADS,
                SYNC_THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Daemons.named(name + "-sync"));
        syncThreads.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    /** Runs a write that ends with an fsync. */
    public void executeSync(Runnable task) {
        syncThreads.execute(task);
    }

    /** Stops the threads after the queued tasks. Close the logs first. */
    @Override
    public void close() {
        close(thread);
        close(syncThreads);
    }

    private static void close(ExecutorService threads) {
        threads.shutdown();
        try {
            if (!threads.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                threads.shutdownNow();
            }
        } catch (InterruptedException e) {
            threads.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
