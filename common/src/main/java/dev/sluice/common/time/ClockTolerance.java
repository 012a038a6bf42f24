package dev.sluice.common.time;

/** Decides whether two servers' wall clocks agree closely enough to delete data by age. */
public final class ClockTolerance {
    /** Well above the error of NTP and the delay of a heartbeat, and well below any usual retention time. */
    public static final long MS = 60_000;

    private ClockTolerance() {}

    /** True if the two readings, taken at the same moment, differ by no more than the tolerance. */
    public static boolean agree(long oneMs, long otherMs) {
        return Math.abs((double) oneMs - otherMs) <= MS;
    }

    /** True if the timestamp cannot be from a clock that agrees with the current one: that clock was ahead. */
    public static boolean isInFuture(long timestampMs, long nowMs) {
        return timestampMs > nowMs && !agree(timestampMs, nowMs);
    }
}
