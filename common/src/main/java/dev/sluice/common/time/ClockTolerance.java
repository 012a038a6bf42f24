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
}
