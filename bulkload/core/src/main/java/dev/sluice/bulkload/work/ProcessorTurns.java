package dev.sluice.bulkload.work;

import dev.sluice.common.time.Clock;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many load threads do CPU-intensive work at once, to keep a core free for clients. Low priority alone is not enough: a thread
 * woken on a busy core waits for milliseconds. Thread-safe.
 *
 * <p>Sluice itself does not use this class. It remains because it is part of the released API.
 */
public final class ProcessorTurns implements Turns {
    /** Maximum wait, counted from the request or the last grant if earlier. A holder's disk may hang, which must not block other loads. */
    static final long PATIENCE_MS = 1_000;

    private static final long NAP_MS = 50;

    private final int count;
    private final Semaphore free;
    private final Clock clock;
    private final Runnable yielder;
    private volatile long takenAtMs;
    private volatile long yieldsFromNanos;

    @SuppressWarnings("ThreadPriorityCheck") // the kernel would otherwise switch threads only at its next tick
    public ProcessorTurns(int count, Clock clock) {
        this(count, clock, Thread::yield);
    }

    ProcessorTurns(int count, Clock clock, Runnable yielder) {
        this.yielder = yielder;
        this.yieldsFromNanos = clock.nowNanos();
        this.count = count;
        this.free = new Semaphore(count);
        this.clock = clock;
        this.takenAtMs = clock.nowMs();
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public Turn take(StopSignal stop) throws StoppedException {
        long askedAtMs = clock.nowMs();
        try {
            for (long waitMs = 0; !free.tryAcquire(waitMs, TimeUnit.MILLISECONDS); waitMs = NAP_MS) {
                stop.throwIfStopped();
                if (clock.nowMs() - Math.min(askedAtMs, takenAtMs) >= PATIENCE_MS) {
                    return ANY_TIME.take(stop);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoppedException();
        }
        takenAtMs = clock.nowMs();
        return new Held();
    }

    private final class Held implements Turn {
        /** Each yield is followed by as much time without one, or saturated CPUs would starve the load. */
        @Override
        public void offerProcessor() {
            long before = clock.nowNanos();
            if (before - yieldsFromNanos >= 0) {
                yielder.run();
                long after = clock.nowNanos();
                yieldsFromNanos = after + (after - before);
            }
        }

        @Override
        public void close() {
            free.release();
        }
    }
}
