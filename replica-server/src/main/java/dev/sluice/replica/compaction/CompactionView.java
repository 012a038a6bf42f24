package dev.sluice.replica.compaction;

import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * The manual compaction progress of a replica.
 *
 * @param last the last completed compaction
 * @param lastTookMs its duration; 0 unless this process ran it
 * @param queuedAtMs when the pending compaction was queued, since 1970; 0 for none
 * @param startedAtMs when the running compaction started, since 1970; 0 for none
 */
public record CompactionView(CompactionMark last, long lastTookMs, long queuedAtMs, long startedAtMs) {
    static final CompactionView NONE = new CompactionView(CompactionMark.NONE, 0, 0, 0);

    /** The state shown to operators. */
    public enum State {
        /** No compaction is pending, and none has ever finished. */
        IDLE,
        /** A compaction is waiting to start. */
        QUEUING,
        RUNNING,
        FINISHED
    }

    public State state() {
        if (startedAtMs != 0) {
            return State.RUNNING;
        }
        if (queuedAtMs != 0) {
            return State.QUEUING;
        }
        return last.finishedAtSeconds() == 0 ? State.IDLE : State.FINISHED;
    }

    /** Formats the progress as Pegasus servers do. */
    public String describe(ZoneId zone) {
        StringBuilder text = new StringBuilder("last finish at [")
                .append(last.finishedAtSeconds() == 0 ? "-" : time(last.finishedAtSeconds() * 1000, zone))
                .append(']');
        if (lastTookMs != 0) {
            text.append(", last used ").append(lastTookMs).append(" ms");
        }
        if (startedAtMs != 0) {
            text.append(", recent start at [").append(time(startedAtMs, zone)).append(']');
        } else if (queuedAtMs != 0) {
            text.append(", recent enqueue at [").append(time(queuedAtMs, zone)).append(']');
        }
        return text.toString();
    }

    private static String time(long ms, ZoneId zone) {
        return DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS", Locale.ROOT)
                .format(Instant.ofEpochMilli(ms).atZone(zone));
    }
}
