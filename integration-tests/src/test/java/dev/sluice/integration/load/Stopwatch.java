package dev.sluice.integration.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Asserts a latency bound on a machine that may be overloaded.
 *
 * <p>A background thread wakes every millisecond and sums its scheduling delays. That total, the time lost to machine stalls, is added to
 * the bound.
 */
final class Stopwatch implements AutoCloseable {
    private static final long PULSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The wake-up delay that is normal on an idle machine. */
    private static final long USUAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final long startNanos = System.nanoTime();
    private final AtomicLong lostNanos = new AtomicLong();
    private final Thread pulse = new Thread(this::pulse, "pulse");
    private volatile boolean ended;

    private Stopwatch() {
        pulse.setDaemon(true);
    }

    static Stopwatch start() {
        Stopwatch watch = new Stopwatch();
        watch.pulse.start();
        return watch;
    }

    private void pulse() {
        long before = startNanos;
        while (!ended) {
            LockSupport.parkNanos(PULSE_NANOS);
            long now = System.nanoTime();
            lostNanos.addAndGet(Math.max(0, now - before - PULSE_NANOS - USUAL_NANOS));
            before = now;
        }
    }

    /** Fails if the time since the start, excluding machine stalls, exceeds {@code millisMax}. */
    void requireWithinMs(long millisMax) {
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        long lostMs = TimeUnit.NANOSECONDS.toMillis(lostNanos.get());
        assertThat(tookMs).as("ms, of which the machine lost %d", lostMs).isLessThanOrEqualTo(millisMax + lostMs);
    }

    @Override
    public void close() {
        ended = true;
        LockSupport.unpark(pulse);
    }
}
