package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * What an operator wants of the checkpoints of an app that are written by themselves.
 *
 * @param provider name of a {@code [block_service.<name>]} section
 * @param root that they lie below, see {@link Checkpoint#root}
 * @param place where that is, as a person would look for it
 * @param sinceMs when these times were set, since 1970
 * @param keep so many of the newest stay
 * @param keepMs each stays at least so long
 * @param isOff none is written for now
 * @param policy the backup policy of Pegasus' kind that it is of, or empty
 * @param fullEveryMs the first checkpoint of each such period since 1970 reuses no files; 0: never
 */
public record Schedule(
        String provider,
        String root,
        String place,
        ScheduleTimes times,
        long sinceMs,
        int keep,
        long keepMs,
        boolean isOff,
        String policy,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long fullEveryMs) {
    /** The format version that added {@link #fullEveryMs}. */
    public static final int FULL_SINCE = 7;

    /** A schedule without periodic full checkpoints. */
    public Schedule(
            String provider,
            String root,
            String place,
            ScheduleTimes times,
            long sinceMs,
            int keep,
            long keepMs,
            boolean isOff,
            String policy) {
        this(provider, root, place, times, sinceMs, keep, keepMs, isOff, policy, 0);
    }

    /** True if a checkpoint that starts now must not reuse the files of one that started then. */
    public boolean wantsFull(long previousMs, long nowMs) {
        return fullEveryMs > 0 && previousMs / fullEveryMs != nowMs / fullEveryMs;
    }

    Schedule since(long ms) {
        return new Schedule(provider, root, place, times, ms, keep, keepMs, isOff, policy, fullEveryMs);
    }

    /** @param takenAtMs when the last one was begun; 0: there was none */
    long nextAfter(long takenAtMs) {
        if (times.everyMs() > 0) {
            return takenAtMs == 0 ? sinceMs : takenAtMs + times.everyMs();
        }
        return times.timeOfDayAfter(Math.max(sinceMs, takenAtMs));
    }
}
