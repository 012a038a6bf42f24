package dev.sluice.client;

import dev.sluice.wire.admin.BackupSchedule;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;

/** What is to be different in the schedule of an app's checkpoints. What is not named stays as it is; a new one needs directory and times. */
public final class ScheduleChange {
    /** Changes nothing yet. */
    public static final ScheduleChange NONE = new ScheduleChange(new BackupSchedule());

    private final BackupSchedule wanted;

    private ScheduleChange(BackupSchedule wanted) {
        this.wanted = wanted;
    }

    BackupSchedule of(String app) {
        return wanted.deepCopy().setAppName(app);
    }

    /**
     * Writes them there.
     *
     * @param directory a URI such as {@code s3://bucket/path}, or an absolute path
     */
    public ScheduleChange to(String directory) {
        return new ScheduleChange(wanted.deepCopy().setPlace(directory));
    }

    /** From the beginning of one to that of the next; the first one is written at once. */
    public ScheduleChange every(Duration time) {
        return new ScheduleChange(wanted.deepCopy().setEverySeconds(time.toSeconds()));
    }

    /**
     * Writes one at each of these times of the day.
     *
     * @param times {@code hh:mm}
     */
    public ScheduleChange at(List<String> times, ZoneId zone) {
        return new ScheduleChange(wanted.deepCopy().setAt(times).setZone(zone.getId()));
    }

    /** So many of the newest stay. */
    public ScheduleChange keep(int count) {
        return new ScheduleChange(wanted.deepCopy().setKeep(count));
    }

    /** Each stays at least so long. */
    public ScheduleChange keepFor(Duration time) {
        return new ScheduleChange(wanted.deepCopy().setKeepSeconds(time.toSeconds()));
    }

    /** Writes none for now, or goes on. */
    public ScheduleChange off(boolean isOff) {
        return new ScheduleChange(wanted.deepCopy().setOff(isOff));
    }

    /** The first checkpoint of each such period reuses no files; zero turns this off. Needs format version 7. */
    public ScheduleChange fullEvery(Duration period) {
        return new ScheduleChange(wanted.deepCopy().setFullEverySeconds(period.toSeconds()));
    }
}
