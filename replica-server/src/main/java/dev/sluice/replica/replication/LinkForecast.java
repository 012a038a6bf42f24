package dev.sluice.replica.replication;

/**
 * When a link would deliver another prepare.
 *
 * @param drainedAtMs when it will have delivered those in flight
 */
public record LinkForecast(long drainedAtMs, long bytesPerSecond) {
    /** A link that is not known to be slow. */
    static final LinkForecast INSTANT = new LinkForecast(Long.MIN_VALUE, Long.MAX_VALUE);

    private static final long ROUND_TRIP_MS_MAX = 200;

    LinkForecast orSlower(LinkForecast other) {
        return new LinkForecast(
                Math.max(drainedAtMs, other.drainedAtMs), Math.min(bytesPerSecond, other.bytesPerSecond));
    }

    /** The forecast behind further bytes. */
    LinkForecast after(long bytes, long nowMs) {
        return new LinkForecast(earliestMs(bytes, nowMs), bytesPerSecond);
    }

    boolean isBusy(long nowMs) {
        return drainedAtMs > nowMs;
    }

    /** The bare transfer. */
    long earliestMs(long bytes, long nowMs) {
        return Math.max(drainedAtMs, nowMs) + 1000 * bytes / bytesPerSecond;
    }

    /** Allows for a varying rate, and for the round trip through the queues of a busy network. */
    long latestMs(long bytes, long nowMs) {
        long transferMs = earliestMs(bytes, nowMs) - nowMs;
        return nowMs + transferMs + transferMs / 8 + Math.min(transferMs, ROUND_TRIP_MS_MAX);
    }
}
