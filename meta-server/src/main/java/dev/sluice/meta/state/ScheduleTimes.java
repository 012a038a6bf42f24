package dev.sluice.meta.state;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;

/**
 * When a schedule fires: at a fixed interval or at times of day.
 *
 * @param everyMs the interval between starts; 0 if times of day are used
 * @param minutesOfDay minutes since midnight, in the order given
 * @param zone their time zone, such as {@code Europe/Berlin}; empty with an interval
 */
public record ScheduleTimes(long everyMs, List<Integer> minutesOfDay, String zone) {
    private static final int HOUR = 60;
    private static final long DAY_MS = 86_400_000;

    public ScheduleTimes {
        minutesOfDay = List.copyOf(minutesOfDay);
    }

    public static ScheduleTimes every(long ms) {
        return new ScheduleTimes(ms, List.of(), "");
    }

    public static ScheduleTimes at(List<Integer> minutesOfDay, ZoneId zone) {
        return new ScheduleTimes(0, minutesOfDay, zone.getId());
    }

    /** The first scheduled time after {@code ms}. A time in a daylight saving gap is delayed by the length of the gap. */
    long timeOfDayAfter(long ms) {
        ZoneId of = ZoneId.of(zone);
        LocalDate day = Instant.ofEpochMilli(ms).atZone(of).toLocalDate();
        long next = Long.MAX_VALUE;
        for (int days = 0; days <= 1; days++) {
            for (int minute : minutesOfDay) {
                long atMs = day.plusDays(days)
                        .atTime(LocalTime.of(minute / HOUR, minute % HOUR))
                        .atZone(of)
                        .toInstant()
                        .toEpochMilli();
                next = atMs > ms ? Math.min(next, atMs) : next;
            }
        }
        return next;
    }

    /** The approximate number of runs in a period of {@code ms}. */
    public long countIn(long ms) {
        return everyMs > 0 ? ms / everyMs : ms * minutesOfDay.size() / DAY_MS;
    }
}
