package dev.sluice.replica;

import dev.sluice.common.time.Daemons;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A small named thread pool with a bounded queue. Throws {@code RejectedExecutionException} when the queue is full. */
final class BoundedThreadPool implements Executor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedThreadPool.class);

    private final String name;

    private final ThreadPoolExecutor executor;

    BoundedThreadPool(String name, int threads, int waitingMax) {
        this.name = name;

        AtomicInteger count = new AtomicInteger();
        this.executor = new ThreadPoolExecutor(
                threads,
                threads,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(waitingMax),
                task -> Daemons.create(name + "-" + count.incrementAndGet(), task));
        executor.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("{}: a task failed", name, e);
            }
        });
    }

    /** Waits up to ten seconds for the submitted tasks, then interrupts the running ones and drops the rest. */
    @Override
    public void close() {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(10, TimeUnit.SECONDS)) {
                LOG.warn("{}: a task did not finish within 10 s of shutdown", name);
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
