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

    private static final int DELIVERIES_MAX = 5;
    private static final long DELIVERY_AGE_MS_MAX = 10_000;

    private record Delivery(long atMs, long bytesPerSecond) {}

    private final Deque<Sent> inFlight = new ArrayDeque<>();
    private final Deque<Delivery> deliveries = new ArrayDeque<>();

    /** The median of the last deliveries, so that an outage does not look like a slow link; 0 if it is unknown. */
    private long usualBytesPerSecond;

    private long lastNumber;
    private long bytesInFlight;
    private double recentBytes;
    private long bytesPerSecond;
    private long measuredAtMs;
    private long lastAnswerMs = Long.MIN_VALUE / 2;
    private volatile LinkState state =
            new LinkState(WINDOW_BYTES_MIN, WINDOW_BYTES_MIN, 0, 0, 0, null, LinkForecast.INSTANT);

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
        Sent sent = new Sent(++lastNumber, nowMs, bytes, bytesInFlight, deliveringSinceMs(nowMs));
        inFlight.add(sent);
        publish(nowMs);
        return sent;
    }

    public synchronized void onAnswered(Sent sent, long nowMs) {
        long tookMs = nowMs - deliveringSinceMs(nowMs);
        long bytesBefore = bytesInFlight;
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
        if (bytesBefore - bytesInFlight >= BACKLOG_BYTES_MIN) {
            // A prompt answer shows only what was offered, and the link may carry any amount more.
            long rate =
                    sent.hasQueued(nowMs) ? 1000 * (bytesBefore - bytesInFlight) / Math.max(1, tookMs) : Long.MAX_VALUE;
            onDelivery(new Delivery(nowMs, Math.max(1, rate)));
        }
        publish(nowMs);
    }

    private void onDelivery(Delivery delivery) {
        deliveries.add(delivery);
        while (deliveries.size() > DELIVERIES_MAX
                || delivery.atMs() - deliveries.element().atMs() > DELIVERY_AGE_MS_MAX) {
            deliveries.remove();
        }
        long[] rates =
                deliveries.stream().mapToLong(Delivery::bytesPerSecond).sorted().toArray();
        usualBytesPerSecond = rates.length < 2 ? 0 : rates[rates.length / 2];
    }

    private long deliveringSinceMs(long nowMs) {
        return inFlight.isEmpty()
                ? nowMs
                : Math.max(lastAnswerMs, inFlight.element().atMs());
    }

    private LinkForecast forecast(long nowMs) {
        return usualBytesPerSecond == 0 || nowMs - deliveries.getLast().atMs() > DELIVERY_AGE_MS_MAX
                ? LinkForecast.INSTANT
                : new LinkForecast(
                        deliveringSinceMs(nowMs) + 1000 * bytesInFlight / usualBytesPerSecond, usualBytesPerSecond);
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
                oldest != null && oldest.queueBytes() >= BACKLOG_BYTES_MIN ? oldest : null,
                forecast(nowMs));
    }
}
