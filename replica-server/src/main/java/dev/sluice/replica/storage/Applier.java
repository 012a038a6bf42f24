package dev.sluice.replica.storage;

import dev.sluice.common.time.Backoff;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.mutation.Change.EpochMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.Rows;
import dev.sluice.replica.mutation.Mutation;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed mutations to the engine, one after the other. Rows are applied at once, or a little later if the engine is
 * behind with its flushes; a publish runs on the maintenance pool, and what is behind it waits. What the disk does not take
 * waits for {@link #resume}.
 */
public final class Applier {
    private static final Backoff BACKOFF = new Backoff(1, 256);
    /** A publish needs more than the engine's disk: files that are gone do not come back. */
    private static final int PUBLISH_FAILURES_MAX = 5;
    /** Longer waits than this are worth telling clients of. */
    private static final long BEHIND_MS = 100;

    /** Beyond this many queued bytes the replica takes no more mutations, however short their wait has been. */
    private static final long QUEUED_BYTES_MAX = 16 << 20;

    private final EventLoop loop;
    private final Executor maintenance;
    private final Listener listener;
    private final Deque<Item> queue = new ArrayDeque<>();
    private Engine engine;
    private boolean publishing;
    private boolean stopped;
    /** For the disk, until it is resumed. */
    private boolean paused;
    /** Since when the first in the queue waits for the engine; negative if it does not. */
    private long busySinceMs = -1;

    private long retryMs = BACKOFF.firstMs();
    private EventLoop.@Nullable Timer retry;
    private int publishFailures;
    private volatile boolean behind;
    /** Of the mutations in the queue; written on the loop only. */
    private volatile long queuedBytes;

    public Applier(EventLoop loop, Executor maintenance, Engine engine, Listener listener) {
        this.loop = loop;
        this.maintenance = maintenance;
        this.engine = engine;
        this.listener = listener;
    }

    /** What the replica does around an apply. */
    public interface Listener {
        /** Whether a publish that is next can be applied. */
        Readiness readiness(Publish publish);

        List<Path> stagedFiles(Publish publish);

        void onPublished(Publish publish, long decree);

        /** An epoch ended, and nothing behind it is applied yet. */
        void onMarked(long epoch, long decree);

        /** The disk does not take a mutation; it is applied once the engine takes writes again, see {@link #resume}. */
        void onDiskFailed(EngineException failure);

        /** True if there was no room for a mutation: it will be applied, however long that takes. */
        boolean isDiskFull(RuntimeException failure);

        /** A mutation could not be applied; nothing behind it will be. */
        void onApplyFailed(String message);
    }

    /** How a publish stands that is next. */
    public enum Readiness {
        READY,
        /** Applied before: only the decree moves. */
        APPLIED,
        /** Nobody else has the data: it waits until its files are staged. */
        WAIT,
        /** Its files are not here. */
        IMPOSSIBLE
    }

    /** Applies a mutation behind those before, then runs {@code then} on the loop. */
    public void apply(Mutation mutation, Runnable then) {
        Item item = new Item(mutation, then);
        queue.addLast(item);
        addQueuedBytes(item.bytes());
        goOn();
    }

    /** Runs behind everything applied so far. */
    public void afterwards(Runnable task) {
        queue.addLast(new Item(null, task));
        goOn();
    }

    /** Applies what can be applied; tries again what waits. */
    public void goOn() {
        while (!publishing && !stopped && !paused && retry == null && !queue.isEmpty()) {
            Item next = queue.peekFirst();
            if (next.mutation() != null && !applyNow(next.mutation(), next.then())) {
                return;
            }
            addQueuedBytes(-queue.removeFirst().bytes());
            next.then().run();
        }
    }

    /** True while mutations wait for the engine or its disk for longer than a moment, or pile up behind a publish; any thread. */
    public boolean isBehind() {
        return behind || queuedBytes > QUEUED_BYTES_MAX;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    private void addQueuedBytes(long bytes) {
        queuedBytes += bytes;
    }

    /** True while mutations wait that will be applied without anyone's help. */
    public boolean hasBacklog() {
        return !queue.isEmpty() && !stopped && !paused;
    }

    /** Nothing is applied until {@link #resume}. */
    void pause() {
        paused = true;
        behind = true;
    }

    /** The engine takes writes again. */
    void resume() {
        paused = false;
        behind = false;
        goOn();
    }

    /** The same on an engine that was opened anew, and lacks these. */
    void resumeWith(Engine another, List<Mutation> lacking) {
        engine = another;
        for (int i = lacking.size() - 1; i >= 0; i--) {
            Item item = new Item(lacking.get(i), () -> {});
            queue.addFirst(item);
            addQueuedBytes(item.bytes());
        }
        resume();
    }

    public boolean isPublishing() {
        return publishing;
    }

    /** Drops what is left. */
    public void stop() {
        stopped = true;
        queue.clear();
        queuedBytes = 0;
    }

    /** Begins anew on another engine. */
    public void restartWith(Engine another) {
        engine = another;
        queue.clear();
        queuedBytes = 0;
        stopped = false;
        paused = false;
        wasApplied();
    }

    /** False if it is not applied (yet). */
    private boolean applyNow(Mutation mutation, Runnable then) {
        if (mutation.change() instanceof Publish publish) {
            publishNow(mutation.decree(), publish, then);
            return false;
        }
        try {
            long epochBefore = engine.epoch();
            applyTo(engine, mutation);
            wasApplied();
            if (engine.epoch() > epochBefore) {
                listener.onMarked(engine.epoch(), mutation.decree());
            }
            return true;
        } catch (RuntimeException e) {
            onRefused(mutation.decree(), e);
            return false;
        }
    }

    /** Anything but a publish. */
    static void applyTo(Engine engine, Mutation mutation) {
        if (mutation.change() instanceof EpochMark mark) {
            engine.mark(mutation.decree(), mark.epoch());
        } else {
            engine.apply(mutation.decree(), mutation.change() instanceof Rows rows ? rows.rows() : List.of());
        }
    }

    private void onRefused(long decree, RuntimeException refusal) {
        EngineException.Kind kind = refusal instanceof EngineException e ? e.kind() : EngineException.Kind.OTHER;
        if (kind == EngineException.Kind.BUSY) {
            waitForEngine();
        } else if (kind == EngineException.Kind.DISK) {
            pause();
            listener.onDiskFailed((EngineException) refusal);
        } else {
            fail(decree, refusal);
        }
    }

    /** Each time twice as long: the engine lets through what has waited for as long as it would have taken. */
    private void waitForEngine() {
        if (busySinceMs < 0) {
            busySinceMs = loop.nowMs();
        }
        behind = loop.nowMs() - busySinceMs >= BEHIND_MS;
        retry = loop.schedule(retryMs, () -> {
            retry = null;
            goOn();
        });
        retryMs = BACKOFF.nextMs(retryMs);
    }

    private void wasApplied() {
        if (busySinceMs >= 0) {
            busySinceMs = -1;
            retryMs = BACKOFF.firstMs();
            behind = false;
        }
    }

    private void publishNow(long decree, Publish publish, Runnable then) {
        Readiness readiness = listener.readiness(publish);
        if (readiness == Readiness.WAIT) {
            return;
        }
        if (readiness == Readiness.IMPOSSIBLE) {
            fail(decree, new IllegalStateException("the files of load " + publish.loadId() + " are not staged here"));
            return;
        }
        List<Path> staged = readiness == Readiness.APPLIED ? List.of() : listener.stagedFiles(publish);
        Engine target = engine;
        long epochBefore = target.epoch();
        publishing = true;
        maintenance.execute(() -> {
            RuntimeException failure = null;
            try {
                target.publish(decree, publish, staged);
            } catch (RuntimeException e) {
                failure = e;
            }
            RuntimeException result = failure;
            loop.execute(() -> published(decree, publish, result, target.epoch() > epochBefore, then));
        });
    }

    private void published(
            long decree, Publish publish, @Nullable RuntimeException failure, boolean endsEpoch, Runnable then) {
        publishing = false;
        if (failure != null) {
            boolean isBusy = failure instanceof EngineException e && e.kind() == EngineException.Kind.BUSY;
            if (isBusy || listener.isDiskFull(failure) || ++publishFailures < PUBLISH_FAILURES_MAX) {
                onRefused(decree, failure);
            } else {
                fail(decree, failure);
            }
            return;
        }
        publishFailures = 0;
        wasApplied();
        queue.pollFirst();
        then.run();
        if (endsEpoch) {
            listener.onMarked(publish.epoch(), decree);
        }
        listener.onPublished(publish, decree);
        goOn();
    }

    private void fail(long decree, RuntimeException failure) {
        stop();
        listener.onApplyFailed("mutation " + decree + " cannot be applied: " + failure.getMessage());
    }

    /** A mutation to apply, and what comes behind it; or only the latter. */
    private record Item(@Nullable Mutation mutation, Runnable then) {
        /** A publish counts as nothing: it leaves the queue by another way, and holds no rows. */
        long bytes() {
            return mutation != null && mutation.change() instanceof Rows ? Flusher.bytesOf(mutation) : 0;
        }
    }
}
