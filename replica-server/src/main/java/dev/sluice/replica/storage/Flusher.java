package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DiskHeadroom;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.mutation.Change.Rows;
import dev.sluice.replica.mutation.Mutation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Flushes the engine periodically and truncates the log that is no longer needed. */
public final class Flusher {
    private static final Logger LOG = LoggerFactory.getLogger(Flusher.class);

    /** Delay before retrying a flush that failed or did not reach the requested decree. */
    private static final long RETRY_MS = 1_000;
    /** Maximum log growth, as a multiple of the reserve, for which truncation is delayed for learners. */
    private static final long LEARNERS_KEEP_TIMES_MAX = 4;

    private static final long MIN_RESERVE_BYTES = 16 << 20;
    /** On a nearly full disk, the minimum unflushed size that is worth an early flush. */
    private static final long RECLAIMED_BYTES_MIN = 1 << 20;
    /** Granularity for tracking the flushes that the engine does by itself when its memtables are full. */
    private static final long STEP_BYTES = 1 << 20;

    private static final long CHECK_INTERVAL_MS = 1_000;

    private final ReplicaSettings settings;
    private final Executor maintenance;
    private final DiskHeadroom headroom;
    private final Gpid gpid;
    private final EventLoop loop;
    private final MutationLog log;
    private final LongConsumer onDurable;
    private final Consumer<EngineException> onBroken;
    /** Marks for the appended data that is not known to be flushed. */
    private final Deque<Mark> steps = new ArrayDeque<>();

    private final LongSupplier neededFrom;
    private long appendedBytes;
    private long nextCheckMs;
    private long keptSinceBytes;
    /** The value of {@code appendedBytes} when the latest flush started. */
    private long flushedBytes;
    /** The part of {@code appendedBytes} that is known to be flushed. */
    private long durableBytes;

    private long flushedAtMs;
    /** The decree that should become durable soon. A publish keeps its staged files until then. */
    private long wanted;

    private long durable;
    private boolean isTrimmedAtStart;
    private long notBeforeMs;
    /** The last flush failed. */
    private boolean failed;

    private volatile CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
    private volatile boolean stopped;

    /** The total bytes appended to the log up to a decree. */
    private record Mark(long decree, long bytes) {}

    public Flusher(
            ReplicaSettings settings,
            Executor maintenance,
            DiskHeadroom headroom,
            Gpid gpid,
            EventLoop loop,
            MutationLog log,
            LongConsumer onDurable,
            Consumer<EngineException> onBroken,
            LongSupplier neededFrom) {
        this.neededFrom = neededFrom;
        this.settings = settings;
        this.maintenance = maintenance;
        this.headroom = headroom;
        this.gpid = gpid;
        this.loop = loop;
        this.log = log;
        this.onDurable = onDurable;
        this.onBroken = onBroken;
        this.flushedAtMs = loop.nowMs();
    }

    /** Counts replayed bytes as unflushed, so that the unflushed log cannot grow across restarts. */
    public void onReplayed(long bytes) {
        appendedBytes += bytes;
        headroom.onReplayed(bytes);
    }

    public void onAppended(Mutation mutation) {
        long bytes = bytesOf(mutation);
        appendedBytes += bytes;
        headroom.onAppended(bytes);
        Mark last = steps.peekLast();
        if (appendedBytes - (last == null ? durableBytes : last.bytes()) >= STEP_BYTES) {
            steps.addLast(new Mark(mutation.decree(), appendedBytes));
        }
    }

    /** Estimates the size of a mutation in the log. */
    static long bytesOf(Mutation mutation) {
        long bytes = 64;
        if (mutation.change() instanceof Rows rows) {
            for (RowChange row : rows.rows()) {
                byte[] value = row.value();
                bytes += row.key().length + (value == null ? 0L : value.length);
            }
        }
        return bytes;
    }

    /** Flushes at the next tick, and repeats until the decree is durable. */
    public void flushSoon(long decree) {
        flushAfter(0, decree);
    }
    /** Like {@link #flushSoon}, after a delay that a later call replaces. */
    public void flushAfter(long delayMs, long decree) {
        wanted = Math.max(wanted, decree);
        notBeforeMs = loop.nowMs() + delayMs;
    }

    /** Called when the engine was replaced. The new engine may be at an earlier decree. */
    public void onInstalled(long durableDecree) {
        recordFlushed(appendedBytes);
        durable = durableDecree;
        wanted = durableDecree;
    }

    /** An estimate of the disk space that the next flush needs. */
    synchronized long unflushedBytes() {
        return appendedBytes - durableBytes;
    }

    public boolean isBusy() {
        return !running.isDone();
    }

    public void onTick(Engine engine) {
        if (!isTrimmedAtStart) {
            // The last run may have ended before any flush of its own, and this one may never need a flush.
            isTrimmedAtStart = true;
            trimLog(engine.status().knownDurableDecree());
        }
        if (!steps.isEmpty() && loop.nowMs() >= nextCheckMs) {
            accountForEngineFlushes(engine);
        }
        long unflushed = appendedBytes - flushedBytes;
        boolean mayRepeat = loop.nowMs() >= notBeforeMs;
        boolean due = failed
                ? mayRepeat
                : (mayRepeat && durable < wanted)
                        || unflushed >= settings.flushBytes()
                        || (mayRepeat && unflushed >= RECLAIMED_BYTES_MIN && headroom.isExhausted())
                        || (unflushed > 0 && loop.nowMs() - flushedAtMs >= settings.flushIntervalMs());
        if (due && !isBusy()) {
            flush(engine);
        }
    }

    /** Accounts for the engine's own flushes. Only our flushes truncate the log, so the next one stays due. */
    private void accountForEngineFlushes(Engine engine) {
        nextCheckMs = Long.MAX_VALUE;
        OffLoop.call(maintenance, loop, engine.status()::durableDecree, (flushed, failure) -> {
            nextCheckMs = loop.nowMs() + CHECK_INTERVAL_MS;
            if (flushed == null) {
                LOG.debug("{}: cannot read the durable decree; the next flush reports a lasting error", gpid, failure);
                return;
            }
            while (!steps.isEmpty() && steps.getFirst().decree() <= flushed) {
                recordFlushed(steps.removeFirst().bytes());
            }
        });
    }

    /** Starts a flush even if none is due. Must not be called while another flush runs. */
    void flush(Engine engine) {
        notBeforeMs = loop.nowMs() + RETRY_MS;
        CompletableFuture<Void> completion = new CompletableFuture<>();
        running = completion;
        flushedAtMs = loop.nowMs();
        flushedBytes = appendedBytes;
        long flushing = flushedBytes;
        maintenance.execute(() -> {
            long reached = -1;
            try {
                reached = stopped ? -1 : engine.maintenance().flush();
            } catch (RuntimeException e) {
                LOG.warn("{}: flush failed and will be retried", gpid, e);
                if (e instanceof EngineException broken && broken.kind() != EngineException.Kind.OTHER) {
                    loop.execute(() -> onBroken.accept(broken));
                }
            }
            long flushed = reached;
            // Post the result first, so that it is handled before any loop task of those who wait for this future.
            loop.execute(() -> onFlushed(flushed, flushing));
            completion.complete(null);
        });
    }

    private void onFlushed(long flushed, long bytes) {
        failed = flushed < 0;
        if (failed || stopped) {
            return;
        }
        recordFlushed(bytes);
        durable = flushed;
        trimLog(flushed);
        onDurable.accept(durable);
    }

    /** Keeps the reserve, as measured in the log itself, and whatever is not durable. */
    private void trimLog(long durableDecree) {
        // On a nearly full disk, drop the reserve: nothing else can be freed, and learners can use a checkpoint.
        long reserveFrom = headroom.isExhausted() ? Long.MAX_VALUE : log.startOfTail(settings.logReserveBytes());
        long dropBefore = Math.min(reserveFrom, durableDecree + 1);
        if (dropBefore > log.firstDecree()) {
            try {
                truncate(dropBefore);
            } catch (LogException e) {
                LOG.warn("{}: cannot truncate the mutation log", gpid, e);
            }
        }
    }

    /** Truncates the log, but keeps the part that learners still need, up to a limit. */
    private void truncate(long dropBefore) {
        long needed = neededFrom.getAsLong();
        boolean tooMuch = appendedBytes - keptSinceBytes
                > LEARNERS_KEEP_TIMES_MAX * Math.max(MIN_RESERVE_BYTES, settings.logReserveBytes());
        if (needed >= dropBefore || tooMuch) {
            keptSinceBytes = appendedBytes;
            log.truncateBefore(dropBefore);
        } else {
            log.truncateBefore(needed);
        }
    }

    /** Synchronized, because the thread that calls stop may race with the result of the last flush on the loop. */
    private synchronized void recordFlushed(long bytes) {
        if (bytes > durableBytes) {
            headroom.onFlushed(bytes - durableBytes);
            durableBytes = bytes;
        }
    }

    /** Prevents new flushes. The future completes when none is running. */
    public CompletableFuture<Void> stop() {
        stopped = true;
        recordFlushed(appendedBytes);
        return running;
    }
}
