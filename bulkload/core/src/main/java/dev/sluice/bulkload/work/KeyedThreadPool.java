package dev.sluice.bulkload.work;

import dev.sluice.common.Internal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded thread pool in which the tasks of one key occupy only a part of the threads, so that tasks that hang do not delay those of
 * other keys. Threads start on demand and end when idle. Thread-safe.
 */
@Internal
public final class KeyedThreadPool implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeyedThreadPool.class);

    private final ExecutorService threads;
    private final int perKeyMax;
    private final int totalMax;
    private final Map<String, Lane> lanes = new HashMap<>();
    /** Lanes that have a waiting task and are below their limit, in the order in which they get a thread. */
    private final Set<Lane> ready = new LinkedHashSet<>();

    private int running;

    /** The tasks of one key. */
    private static final class Lane {
        private final String key;
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        private int running;

        private Lane(String key) {
            this.key = key;
        }
    }

    private record Job(Lane lane, Runnable task) {}

    /** Runs at most {@code perKeyMax} tasks of one key, and {@code totalMax} tasks in all, at once. */
    public KeyedThreadPool(ThreadFactory factory, int perKeyMax, int totalMax) {
        this.threads = Executors.newCachedThreadPool(factory);
        this.perKeyMax = perKeyMax;
        this.totalMax = totalMax;
    }

    /** Starts the tasks of that key in the order of their arrival. */
    public Executor of(String key) {
        return task -> submit(key, task);
    }

    private synchronized void submit(String key, Runnable task) {
        if (threads.isShutdown()) {
            throw new RejectedExecutionException("the thread pool is closed");
        }
        Lane lane = lanes.computeIfAbsent(key, Lane::new);
        lane.waiting.add(task);
        update(lane);
        Job job = take();
        if (job != null) {
            try {
                threads.execute(() -> work(job));
            } catch (RuntimeException | Error e) {
                release(job);
                throw e;
            }
        }
    }

    private void work(Job first) {
        for (Job job = first; job != null; job = takeAfter(job)) {
            try {
                job.task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("A task of {} failed", job.lane.key, e);
            }
        }
    }

    private synchronized @Nullable Job takeAfter(Job ended) {
        var unused = Thread.interrupted(); // clear an interrupt meant for the finished task
        release(ended);
        return threads.isShutdown() ? null : take();
    }

    private @Nullable Job take() {
        if (ready.isEmpty() || running >= totalMax) {
            return null;
        }
        Lane lane = ready.iterator().next();
        ready.remove(lane);
        lane.running++;
        running++;
        Job job = new Job(lane, lane.waiting.remove());
        update(lane);
        return job;
    }

    private void release(Job job) {
        job.lane.running--;
        running--;
        update(job.lane);
    }

    private void update(Lane lane) {
        if (lane.waiting.isEmpty() && lane.running == 0) {
            lanes.remove(lane.key);
        } else if (!lane.waiting.isEmpty() && lane.running < perKeyMax) {
            ready.add(lane);
        }
    }

    /** Interrupts the running tasks and drops the waiting ones. */
    @Override
    public synchronized void close() {
        PoolShutdown.withoutWaiting(threads);
    }
}
