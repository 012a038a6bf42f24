package dev.sluice.replica.request;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A partition's limits in units per second, from a throttling env such as {@code 20K*delay*100,30K*reject*200}. 0 means no limit.
 *
 * @param delayUnits above this rate, requests are delayed by {@code delayMs}
 * @param rejectUnits above this rate, requests are rejected after {@code rejectMs}
 */
record ThrottleLimits(long delayUnits, long delayMs, long rejectUnits, long rejectMs) {
    static final ThrottleLimits NONE = new ThrottleLimits(0, 0, 0, 0);

    private static final Pattern LIMIT = Pattern.compile("(\\d{1,12})([KM]?)\\*(delay|reject)\\*(\\d{1,9})");

    /** Parses a table's limits and returns one partition's share. Missing parts mean no limit. */
    static ThrottleLimits parse(String text, int partitionCount) {
        ThrottleLimits limits = NONE;
        for (String part : text.split(",", -1)) {
            Matcher matcher = LIMIT.matcher(part);
            if (matcher.matches()) {
                long units = ofPartition(Long.parseLong(matcher.group(1)) * factor(matcher.group(2)), partitionCount);
                long ms = Long.parseLong(matcher.group(4));
                limits = matcher.group(3).equals("delay")
                        ? new ThrottleLimits(units, ms, limits.rejectUnits, limits.rejectMs)
                        : new ThrottleLimits(limits.delayUnits, limits.delayMs, units, ms);
            }
        }
        return limits;
    }

    boolean isNone() {
        return delayUnits == 0 && rejectUnits == 0;
    }

    private static long ofPartition(long units, int partitionCount) {
        return units == 0 ? 0 : units / Math.max(1, partitionCount) + 1;
    }

    private static long factor(String suffix) {
        return switch (suffix) {
            case "K" -> 1_000;
            case "M" -> 1_000_000;
            default -> 1;
        };
    }
}
