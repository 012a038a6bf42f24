package dev.sluice.common.time;

/**
 * Exponential backoff: a delay that doubles from {@code firstMs} up to {@code maxMs}. It holds no state, reads no clock and adds no
 * jitter, so pure state machines can use it. The caller keeps either the number of failures or the last delay.
 *
 * @param firstMs the delay after the first failure
 * @param maxMs the limit of every delay, including the first
 */
public record Backoff(long firstMs, long maxMs) {
    public Backoff {
        if (firstMs < 0 || maxMs < 0) {
            throw new IllegalArgumentException(
                    "backoff delays must not be negative: first " + firstMs + " ms, maximum " + maxMs + " ms");
        }
    }

    /** The delay after that many consecutive failures. Counts below 1 give the first delay. */
    public long delayMs(int failures) {
        return doubled(firstMs, Math.max(1, failures) - 1);
    }

    /** The delay that follows {@code previousMs}. */
    public long nextMs(long previousMs) {
        return doubled(previousMs, 1);
    }

    private long doubled(long ms, int times) {
        int shift = Math.min(times, Long.SIZE - 1);
        // Compared before shifting, which could overflow.
        return ms > maxMs >> shift ? maxMs : ms << shift;
    }
}
