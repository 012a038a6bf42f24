package dev.sluice.replica.replication;

import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a {@link PrepareLink}.
 *
 * @param freeBytes what is left of the window; not positive if the link is full
 * @param shareBytes what a partition with nothing in flight may send even then
 * @param bytesPerSecond the measured rate; 0 if it is unknown
 * @param measuredAtMs when that rate was last confirmed
 * @param lastAnswerMs when the other server last answered a prepare of any partition
 * @param oldest the prepare at the head of the queue; null without a backlog
 */
public record LinkState(
        long freeBytes,
        long shareBytes,
        long bytesPerSecond,
        long measuredAtMs,
        long lastAnswerMs,
        PrepareLink.@Nullable Sent oldest,
        LinkForecast forecast) {
    static final LinkState UNLIMITED =
            new LinkState(Long.MAX_VALUE, Long.MAX_VALUE, 0, 0, 0, null, LinkForecast.INSTANT);

    /** The same factor as for slow disks. */
    private static final int SLOWER_TIMES = 5;

    /** A large prepare gets the additional time that it needs at 2 Mbit/s. */
    private static final int TRANSFER_BYTES_PER_MS = 250;

    LinkState asFull() {
        return new LinkState(0, shareBytes, bytesPerSecond, measuredAtMs, lastAnswerMs, oldest, forecast);
    }

    LinkState with(LinkForecast other) {
        return new LinkState(freeBytes, shareBytes, bytesPerSecond, measuredAtMs, lastAnswerMs, oldest, other);
    }

    LinkState withoutBatchLimit() {
        return new LinkState(freeBytes, Long.MAX_VALUE, bytesPerSecond, measuredAtMs, lastAnswerMs, oldest, forecast);
    }

    /** The time up to which the backlog explains why a prepare has no answer. */
    long explainsWaitUntilMs(long sentAtMs, long waitingSinceMs, long nowMs) {
        return oldest == null || !oldest.hasQueued(nowMs) || oldest.isAfter(sentAtMs)
                ? waitingSinceMs
                : Math.max(waitingSinceMs, lastAnswerMs) + oldest.bytes() / TRANSFER_BYTES_PER_MS;
    }

    /** True if this link has a backlog and the other has been much faster meanwhile. */
    boolean isMuchSlowerThan(LinkState other, long nowMs) {
        long rate = bytesPerSecond == 0 ? rateMax(nowMs) : rate(nowMs);
        return oldest != null
                && oldest.hasQueued(nowMs)
                && !oldest.isAfter(other.measuredAtMs)
                && (other.oldest == null || !other.oldest.hasQueued(nowMs) || other.oldest.isAfter(oldest.atMs()))
                && SLOWER_TIMES * rate < other.rate(nowMs);
    }

    private long rate(long nowMs) {
        return Math.min(bytesPerSecond, rateMax(nowMs));
    }

    /** At a higher rate, the oldest prepare would have arrived by now. */
    private long rateMax(long nowMs) {
        return oldest != null && oldest.hasQueued(nowMs) ? oldest.rate(nowMs) : Long.MAX_VALUE;
    }
}
