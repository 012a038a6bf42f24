package dev.sluice.replica.replication;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the prepares that all primaries of this server have in flight to one other server. They share a connection, so an answer proves
 * that all earlier prepares have arrived too, and a hung replica cannot keep the link full. Thread-safe.
 *
 * <p>The window is what the link has delivered in about the last half second. It doubles with each round trip until prepares queue.
 */
public final class PrepareLink {
    private static final int PERIOD_MS = 500;
    private static final long WINDOW_BYTES_MIN = 64 << 10;

    /** Fills 25 Gbit/s if an answer takes 10 ms. */
    private static final long WINDOW_BYTES_MAX = 32 << 20;

    private static final long SHARE_BYTES_MIN = 16 << 10;

    /** Fewer bytes explain no delay, and say nothing about the rate. */
    private static final long BACKLOG_BYTES_MIN = 8 << 10;

    private final Deque<Sent> inFlight = new ArrayDeque<>();
    private long lastNumber;
    private long bytesInFlight;
    private double recentBytes;
    private long bytesPerSecond;
    private long measuredAtMs;
    private long lastAnswerMs = Long.MIN_VALUE / 2;
    private volatile LinkState state = new LinkState(WINDOW_BYTES_MIN, WINDOW_BYTES_MIN, 0, 0, 0, null);

    /**
     * A prepare in flight.
     *
     * @param queueBytes the prepare itself and those that were ahead of it
     * @param queueSinceMs when the link began to deliver those bytes
     */
    public record Sent(long number, long atMs, long bytes, long queueBytes, long queueSinceMs) {
        /** Even a link of 0.4 Mbit/s delivers the prepare in this time. Sending it again earlier would only lengthen the queue. */
        public long transferMsMax() {
            return Math.min(queueBytes, WINDOW_BYTES_MAX) / 50;
        }

        boolean hasQueued(long nowMs) {
            return nowMs - atMs >= PERIOD_MS / 2;
        }

        /** Allows for the time between a role's decision and the sending. */
        boolean isAfter(long timeMs) {
            return atMs - timeMs > PERIOD_MS;
        }

        long rate(long arrivalMs) {
            return 1000 * queueBytes / Math.max(1, arrivalMs - queueSinceMs);
        }
    }

    public LinkState state() {
        return state;
    }

    public synchronized Sent onSent(long bytes, long nowMs) {
        bytesInFlight += bytes;
        long sinceMs = inFlight.isEmpty()
                ? nowMs
                : Math.max(lastAnswerMs, inFlight.element().atMs());
        Sent sent = new Sent(++lastNumber, nowMs, bytes, bytesInFlight, sinceMs);
        inFlight.add(sent);
        publish(nowMs);
        return sent;
    }

    public synchronized void onAnswered(Sent sent, long nowMs) {
        recentBytes = recentBytes(nowMs);
        lastAnswerMs = nowMs;
        while (!inFlight.isEmpty() && inFlight.element().number() <= sent.number()) {
            Sent arrived = inFlight.remove();
            bytesInFlight -= arrived.bytes();
            recentBytes += arrived.bytes();
            if (arrived.queueBytes() >= BACKLOG_BYTES_MIN) {
                // Only a prepare that has queued shows the link's limit.
                bytesPerSecond = Math.max(arrived.rate(nowMs), arrived.hasQueued(nowMs) ? 0 : bytesPerSecond);
                measuredAtMs = nowMs;
            }
        }
        publish(nowMs);
    }

    public synchronized void onFailed(Sent sent, long nowMs) {
        if (inFlight.remove(sent)) {
            bytesInFlight -= sent.bytes();
            bytesPerSecond = 0;
            publish(nowMs);
        }
    }

    private double recentBytes(long nowMs) {
        return recentBytes * StrictMath.exp((double) (lastAnswerMs - nowMs) / PERIOD_MS);
    }

    private void publish(long nowMs) {
        long window = Math.max(WINDOW_BYTES_MIN, Math.min((long) recentBytes(nowMs), WINDOW_BYTES_MAX));
        Sent oldest = inFlight.peek();
        state = new LinkState(
                window - bytesInFlight,
                Math.max(SHARE_BYTES_MIN, window / (inFlight.size() + 1)),
                bytesPerSecond,
                measuredAtMs,
                lastAnswerMs,
                oldest != null && oldest.queueBytes() >= BACKLOG_BYTES_MIN ? oldest : null);
    }
}
