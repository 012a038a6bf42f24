package dev.sluice.common.time;

import java.time.ZoneId;

/**
 * The only access to the time zone of this process; the build rejects any other. It is for times of day that an operator gives, and for
 * times that people read. Stored names and machine-readable output use UTC.
 */
public final class LocalTimeZone {
    private LocalTimeZone() {}

    public static ZoneId get() {
        return ZoneId.systemDefault();
    }
}
