package dev.sluice.common.time;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An event loop on one daemon thread. An exception from a task is logged, and the loop keeps running. */
public final class ThreadEventLoop implements EventLoop, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ThreadEventLoop.class);

    private final SystemClock clock = new SystemClock();
    private final ScheduledThreadPoolExecutor executor;
    private volatile Thread thread = Thread.currentThread();

    public ThreadEventLoop(String name) {
        executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread created = Daemons.create(name, task);
            thread = created;
            return created;
        });
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        executor.setRejectedExecutionHandler((task, ignored) -> LOG.debug("{}: closed, task dropped", name));
        executor.prestartAllCoreThreads();
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(() -> run(task));
    }

    @Override
    public Timer schedule(long delayMs, Runnable task) {
        Future<?> scheduled = executor.schedule(() -> run(task), Math.max(0, delayMs), TimeUnit.MILLISECONDS);
        Runnable queued = (Runnable) scheduled;
        return () -> {
            // A new first timer wakes the thread. A cancelled one therefore keeps that place until it is due, without
            // its task: otherwise every request with a timeout would wake the thread.
            if (scheduled.cancel(false) && !queued.equals(executor.getQueue().peek())) {
                executor.remove(queued);
            }
        };
    }

    @Override
    public boolean inLoop() {
        return Thread.currentThread() == thread;
    }

    @Override
    public long nowMs() {
        return clock.nowMs();
    }

    @Override
    public long nowNanos() {
        return clock.nowNanos();
    }

    @Override
    public long wallMs() {
        return clock.wallMs();
    }

    /** Drops delayed tasks and waits up to ten seconds for queued tasks to finish. */
    @Override
    public void close() {
        executor.shutdown();
        if (inLoop()) {
            return;
        }
        try {
            if (!executor.awaitTermination(10, TimeUnit.SECONDS)) {
                LOG.warn("{}: a task did not finish within 10 s of shutdown", thread.getName());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A task failed; the event loop keeps running", e);
        }
    }
}
