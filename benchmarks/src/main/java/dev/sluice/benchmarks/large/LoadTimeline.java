package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.Samples;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** One store's reads from {@link #MARGIN_MS} before a load until as long after it. A read counts at its scheduled start. */
record LoadTimeline(String name, Samples reads, long startNanos, long endNanos) {
    static final int MARGIN_MS = 8_000;

    /** Ten of these reads are slower than their p99. */
    static final int READS_PER_INTERVAL = 1_000;

    private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(MARGIN_MS);
    private static final long INTERVAL_NANOS =
            TimeUnit.SECONDS.toNanos(READS_PER_INTERVAL) / SingleReads.READS_PER_SECOND;

    /** @param second the middle of the interval, counted from the start of the load */
    record Interval(double second, Samples.Figures reads) {}

    double loadSeconds() {
        return (endNanos - startNanos) / 1e9;
    }

    Samples.Figures before() {
        return reads.between(startNanos - MARGIN_NANOS, startNanos);
    }

    Samples.Figures during() {
        return reads.between(startNanos, endNanos);
    }

    Samples.Figures after() {
        return reads.between(endNanos, endNanos + MARGIN_NANOS);
    }

    /** Omits a last, partial interval, and intervals that the readers never reached because they had fallen behind. */
    List<Interval> intervals() {
        long last = endNanos - startNanos + MARGIN_NANOS - INTERVAL_NANOS;
        return LongStream.iterate(-MARGIN_NANOS, from -> from <= last, from -> from + INTERVAL_NANOS)
                .mapToObj(from -> new Interval(
                        (from + INTERVAL_NANOS / 2.0) / 1e9,
                        reads.between(startNanos + from, startNanos + from + INTERVAL_NANOS)))
                .filter(interval -> interval.reads.count() > 0)
                .toList();
    }
}
