package dev.sluice.replica.traffic;

import java.util.concurrent.atomic.LongAdder;

/** A monotonic counter with its recent rate. Counting is thread-safe and lock-free. */
public final class RateCounter {
    private final LongAdder total = new LongAdder();
    private long before;
    private volatile long recent;
    private volatile double perSecond;

    void add(long count) {
        total.add(count);
    }

    /** Ends an interval of the given length. Called by one thread at a time. */
    void endInterval(double seconds) {
        long now = total.sum();
        recent = now - before;
        perSecond = recent / seconds;
        before = now;
    }

    public long total() {
        return total.sum();
    }

    /** The count in the last completed interval. */
    public long recent() {
        return recent;
    }

    /** The rate in the last completed interval. */
    public double perSecond() {
        return perSecond;
    }
}
