package dev.sluice.common.time;

import java.util.concurrent.TimeUnit;

/** The monotonic clock and the wall clock, injected so that tests can control time. */
public interface Clock {
    /** Monotonic milliseconds with an arbitrary origin, for leases, timeouts and rates. */
    long nowMs();

    /** The monotonic clock in nanoseconds. The resolution depends on the implementation. */
    default long nowNanos() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs());
    }

    /** Wall time in Unix milliseconds, for expiry and creation times. May jump. */
    long wallMs();
}
