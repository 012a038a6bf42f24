package dev.sluice.bulkload.input.text;

import dev.sluice.bulkload.work.Futures;
import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps workers busy with a bounded number of tasks, and gives their results in order to one consumer. Tasks that take time to create, as
 * by decompression, are created on a separate thread. Waits are uninterruptible: tasks are quick, and the build handles interrupts itself.
 */
final class OrderedTaskQueue<T> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OrderedTaskQueue.class);

    /** Separate from the workers, because a source may block. Each feed uses at most one thread at a time. */
    private static final Executor FEEDERS = Executors.newCachedThreadPool(Daemons.named("fileset-read"));

    private final ExecutorService workers;
    private final Source<T> source;
    private final Deque<Future<T>> ahead = new ArrayDeque<>();

    /** The newest of the tasks ahead, which no worker has been given. A result takes more memory than its task. */
    private final Deque<Runnable> deferred = new ArrayDeque<>();

    private final int startedMax;
    private int aheadMax;
    private boolean needsThread;
    private boolean isFeeding;
    private boolean hasEnded;
    private boolean isClosed;

    /** One thread at a time uses the source. */
    interface Source<T> {
        /** Returns null at the end. */
        @Nullable
        Callable<T> next();

        void close() throws IOException;
    }

    /** @param startedMax how many of the tasks ahead may be running or done */
    OrderedTaskQueue(ExecutorService workers, int startedMax, Source<T> source) {
        this.startedMax = startedMax;
        this.workers = workers;
        this.source = source;
    }

    void start(int tasksAhead, boolean isSourceSlow) {
        needsThread = isSourceSlow;
        resume(tasksAhead);
    }

    /** Returns the next result, or null at the end. */
    @Nullable
    T take() throws IOException {
        Future<T> next = awaitTask();
        resume(startedMax);
        return next == null ? null : Futures.await(next);
    }

    /** Does not wait for a source that is in use. Its thread closes it instead. */
    @Override
    public void close() throws IOException {
        synchronized (this) {
            boolean wasClosed = isClosed;
            isClosed = true;
            hasEnded = true;
            for (Future<T> task : ahead) {
                task.cancel(false);
            }
            ahead.clear();
            deferred.clear();
            if (wasClosed || isFeeding) {
                return;
            }
        }
        source.close();
    }

    private synchronized @Nullable Future<T> awaitTask() {
        boolean isInterrupted = false;
        while (ahead.isEmpty() && !hasEnded) {
            try {
                wait();
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (!deferred.isEmpty()) {
            workers.execute(deferred.removeFirst());
        }
        return ahead.pollFirst();
    }

    /** Creates tasks until this many are ahead. */
    void resume(int tasksAhead) {
        synchronized (this) {
            aheadMax = tasksAhead;
            if (isFeeding || hasEnded || ahead.size() >= aheadMax) {
                return;
            }
            isFeeding = true;
        }
        if (needsThread) {
            FEEDERS.execute(this::feed);
        } else {
            feed();
        }
    }

    private void feed() {
        boolean hasCapacity = true;
        while (hasCapacity) {
            try {
                Callable<T> task = source.next();
                hasCapacity = task == null ? add(null, true) : submit(new FutureTask<>(task));
            } catch (RuntimeException | Error e) {
                hasCapacity = add(CompletableFuture.failedFuture(e), true);
            }
        }
    }

    private synchronized boolean submit(FutureTask<T> task) {
        if (ahead.size() < startedMax) {
            workers.execute(task);
        } else {
            deferred.addLast(task);
        }
        return add(task, false);
    }

    /** Returns false if feeding must pause or end. */
    private synchronized boolean add(@Nullable Future<T> task, boolean isLast) {
        if (isClosed) {
            closeAbandonedSource();
        } else if (task != null) {
            ahead.addLast(task);
        }
        hasEnded |= isLast;
        isFeeding = !hasEnded && ahead.size() < aheadMax;
        notifyAll();
        return isFeeding;
    }

    private void closeAbandonedSource() {
        try {
            source.close();
        } catch (IOException e) {
            LOG.debug("cannot close an input that is no longer needed", e);
        }
    }
}
