package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Clock;

/**
 * A token bucket that limits a node's combined transfer rate for loads, learning and checkpoints.
 *
 * <p>A request passes while the bucket is not empty and may overdraw it; later requests wait until the debt is repaid. Requests of any size
 * thus pass, and the average rate holds. Thread-safe.
 */
public final class TransferThrottle {
    /** The maximum burst after an idle period, in milliseconds at the configured rate. */
    static final long BURST_MS = 100;

    /** A waiting thread checks its stop signal and the rate at least this often. */
    private static final long NAP_MS_MAX = 50;

    private final Clock clock;
    private long bytesPerSecondMax;
    private double tokens;
    private long refilledAtMs;
    private long passedBytes;

    /** Creates a throttle with the given rate; 0 means unlimited. */
    public TransferThrottle(long bytesPerSecondMax, Clock clock) {
        this.clock = clock;
        this.bytesPerSecondMax = requireRate(bytesPerSecondMax);
        this.refilledAtMs = clock.nowMs();
        this.tokens = burst();
    }

    /** No limit, until one is set. */
    public static TransferThrottle unlimited(Clock clock) {
        return new TransferThrottle(0, clock);
    }

    /** Changes the rate, including for current waiters. 0 means unlimited. */
    public synchronized void setBytesPerSecondMax(long bytesPerSecondMax) {
        refill();
        long oldBytesPerSecondMax = this.bytesPerSecondMax;
        this.bytesPerSecondMax = requireRate(bytesPerSecondMax);
        tokens = Math.min(tokens, burst());
        if (tokens < 0) {
            // Rescale the debt to keep its duration; otherwise frequent rate changes would keep it from being repaid.
            // Cap the duration so that a wait caused by a very low old rate ends promptly.
            double owedMs = oldBytesPerSecondMax == 0 ? 0 : -tokens * 1000 / oldBytesPerSecondMax;
            tokens = -Math.min(owedMs, BURST_MS) * bytesPerSecondMax / 1000;
        }
    }

    public synchronized long bytesPerSecondMax() {
        return bytesPerSecondMax;
    }

    /** The total bytes admitted since creation. */
    public synchronized long passedBytes() {
        return passedBytes;
    }

    /** Admits the bytes and returns 0, or admits nothing and returns the milliseconds to wait before retrying. */
    public synchronized long tryAcquire(int bytes) {
        if (bytesPerSecondMax == 0) {
            passedBytes += bytes;
            return 0;
        }
        refill();
        if (tokens > 0 || bytes == 0) {
            tokens -= bytes;
            passedBytes += bytes;
            return 0;
        }
        return Math.max(1, (long) Math.ceil((-tokens + 1) * 1000 / bytesPerSecondMax));
    }

    /** Waits until the bytes may pass. Ends with {@link StoppedException} soon after the signal. */
    public void acquire(int bytes, StopSignal stop) throws StoppedException {
        acquire(bytes, stop, () -> {});
    }

    /** Also runs {@code onWaiting} periodically. Waiters are not served in order, so a wait has no upper bound. */
    void acquire(int bytes, StopSignal stop, Runnable onWaiting) throws StoppedException {
        stop.throwIfStopped();
        long waitMs;
        while ((waitMs = tryAcquire(bytes)) > 0) {
            onWaiting.run();
            stop.sleep(Math.min(waitMs, NAP_MS_MAX));
        }
    }

    private void refill() {
        long nowMs = clock.nowMs();
        tokens = Math.min(burst(), tokens + (double) (nowMs - refilledAtMs) * bytesPerSecondMax / 1000);
        refilledAtMs = nowMs;
    }

    private double burst() {
        return Math.max(1.0, (double) bytesPerSecondMax * BURST_MS / 1000);
    }

    private static long requireRate(long bytesPerSecondMax) {
        if (bytesPerSecondMax < 0) {
            throw new IllegalArgumentException(
                    "transfer rate: " + bytesPerSecondMax + " bytes per second, expected 0 (no limit) or more");
        }
        return bytesPerSecondMax;
    }
}
