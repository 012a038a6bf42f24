package dev.sluice.meta.state;

/** Builds an enabled schedule that belongs to no backup policy. */
public final class ScheduleBuilder {
    private String provider = "local";
    private String root = "/b";
    private String place = "/b";
    private ScheduleTimes times = ScheduleTimes.every(60_000);
    private long sinceMs = 0;
    private int keep = 1;
    private long keepMs = 0;
    private long fullEveryMs = 0;

    public ScheduleBuilder provider(String value) {
        provider = value;
        return this;
    }

    public ScheduleBuilder root(String value) {
        root = value;
        return this;
    }

    public ScheduleBuilder place(String value) {
        place = value;
        return this;
    }

    public ScheduleBuilder times(ScheduleTimes value) {
        times = value;
        return this;
    }

    public ScheduleBuilder sinceMs(long value) {
        sinceMs = value;
        return this;
    }

    public ScheduleBuilder keep(int value) {
        keep = value;
        return this;
    }

    public ScheduleBuilder keepMs(long value) {
        keepMs = value;
        return this;
    }

    public ScheduleBuilder fullEveryMs(long value) {
        fullEveryMs = value;
        return this;
    }

    public Schedule build() {
        return new Schedule(
                provider, root, place, times, sinceMs, keep, keepMs, /* isOff= */ false, /* policy= */ "", fullEveryMs);
    }
}
