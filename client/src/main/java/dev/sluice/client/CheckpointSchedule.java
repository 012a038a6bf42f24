package dev.sluice.client;

import dev.sluice.wire.admin.BackupSchedule;
import java.util.List;

/**
 * When checkpoints of an app are written by themselves, and how long they stay.
 *
 * @param directory as a person would look for it
 * @param everySeconds from the beginning of one to that of the next; 0: at times of the day
 * @param at {@code hh:mm}
 * @param zone of these times
 * @param keep so many of the newest stay
 * @param keepSeconds each stays at least so long
 * @param isOff none is written for now
 * @param nextMs when the next one is due, since 1970; 0 if it is off
 * @param waitsFor why one that is due has not begun, or empty
 * @param policy the backup policy that it is of, or empty
 * @param fullEverySeconds the first checkpoint of each such period is full; 0: never
 */
public record CheckpointSchedule(
        String app,
        String directory,
        long everySeconds,
        List<String> at,
        String zone,
        int keep,
        long keepSeconds,
        boolean isOff,
        long nextMs,
        String waitsFor,
        String policy,
        long fullEverySeconds) {
    public CheckpointSchedule {
        at = List.copyOf(at);
    }

    /** A schedule without periodic full checkpoints. */
    public CheckpointSchedule(
            String app,
            String directory,
            long everySeconds,
            List<String> at,
            String zone,
            int keep,
            long keepSeconds,
            boolean isOff,
            long nextMs,
            String waitsFor,
            String policy) {
        this(app, directory, everySeconds, at, zone, keep, keepSeconds, isOff, nextMs, waitsFor, policy, 0);
    }

    static CheckpointSchedule of(BackupSchedule schedule) {
        return new CheckpointSchedule(
                schedule.getAppName(),
                schedule.getPlace(),
                schedule.getEverySeconds(),
                schedule.getAt(),
                schedule.getZone(),
                schedule.getKeep(),
                schedule.getKeepSeconds(),
                schedule.isOff(),
                schedule.getNextMs(),
                schedule.getWaitsFor(),
                schedule.getPolicy(),
                schedule.getFullEverySeconds());
    }
}
