package dev.sluice.bulkload.work;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates minimum-priority daemon threads for long-running load work, so that client requests get the CPU first. Threads inherit their
 * creator's priority, so these threads must not submit work to other pools. The priority takes effect only with {@code
 * -XX:ThreadPriorityPolicy=1}.
 */
public final class LoadThreads implements ThreadFactory {
    private final String prefix;
    private final AtomicInteger count = new AtomicInteger();

    /** Creates a factory whose threads are named with the prefix and a sequence number. */
    public LoadThreads(String prefix) {
        this.prefix = prefix;
    }

    @Override
    @SuppressWarnings("ThreadPriorityCheck") // the priority is meant for the OS scheduler
    public Thread newThread(Runnable task) {
        Thread thread = new Thread(task, prefix + count.incrementAndGet());
        thread.setDaemon(true);
        thread.setPriority(Thread.MIN_PRIORITY);
        return thread;
    }
}
