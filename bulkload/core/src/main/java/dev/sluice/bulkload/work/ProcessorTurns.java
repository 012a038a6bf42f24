package dev.sluice.bulkload.work;

import dev.sluice.common.time.Clock;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lets only so many threads of loads compute at once, so that a processor stays free for clients. A low priority alone does not do that: who
 * is woken on a busy processor waits for milliseconds. Safe for use by any thread.
 */
public final class ProcessorTurns implements Turns {
    /** Nobody waits longer, nor at all for turns that have lasted so long: their disk may hang, which must not stop loads on other disks. */
    static final long PATIENCE_MS = 1_000;

    private static final long NAP_MS = 50;

    private final Semaphore free;
    private final Clock clock;
    private volatile long takenAtMs;

    public ProcessorTurns(int count, Clock clock) {
        this.free = new Semaphore(count);
        this.clock = clock;
        this.takenAtMs = clock.nowMs();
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
        return free::release;
    }
}
