package dev.sluice.replica.log;

import dev.sluice.common.time.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The single writer thread for all logs on one disk, which would gain nothing from parallel writes. Each disk has its own thread, so a slow
 * disk does not delay the others.
 */
public final class LogWriter implements Executor, AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 30;
    private static final long IDLE = Long.MAX_VALUE;

    private final ExecutorService thread;
    private final Clock clock;
    /** Submission time of the running task; {@link #IDLE} if there is none. */
    private volatile long waitingSinceMs = IDLE;

    /** Starts the thread. */
    public LogWriter(String name, Clock clock) {
        this.clock = clock;
        thread = Executors.newSingleThreadExecutor(task -> {
            Thread writer = new Thread(task, name);
            writer.setDaemon(true);
            return writer;
        });
    }

    @Override
    public void execute(Runnable task) {
        long handedOverMs = clock.nowMs();
        thread.execute(() -> {
            waitingSinceMs = handedOverMs;
            try {
                task.run();
            } finally {
                waitingSinceMs = IDLE;
            }
        });
    }

    /** Time since the running write was submitted, including its time in the queue; 0 if idle. Thread-safe. */
    public long waitedMs() {
        long since = waitingSinceMs;
        return since == IDLE ? 0 : Math.max(0, clock.nowMs() - since);
    }

    /** Stops the thread after the queued tasks. Close the logs first. */
    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException e) {
            thread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
