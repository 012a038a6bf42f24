package dev.sluice.meta.state;

import dev.sluice.common.time.ClockTolerance;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints that this cluster has written for an app, and the app's checkpoint schedule.
 *
 * @param made checkpoints that are complete or being deleted, oldest first
 * @param takenAtMs Unix time at which the schedule last started a checkpoint; 0 if never
 */
public record AppCheckpoints(
        int appId, List<Checkpoint> made, @Nullable Schedule schedule, long takenAtMs) {
    /** Maximum number of tracked checkpoints. Older ones remain in the store and are never deleted automatically. */
    public static final int MADE_MAX = 1_000;

    /** Delay before a failed scheduled checkpoint is retried, unless the next one is due earlier. */
    static final long RETRY_MS = 600_000;

    /** Maximum that a schedule may retain. The rest of {@code MADE_MAX} is for manual checkpoints and those being deleted. */
    public static final int KEPT_MAX = 500;

    public AppCheckpoints {
        made = List.copyOf(made);
    }

    static AppCheckpoints none(int appId) {
        return new AppCheckpoints(appId, List.of(), null, 0);
    }

    public Optional<Schedule> findSchedule() {
        return Optional.ofNullable(schedule);
    }

    /** The checkpoints that are not being deleted, newest first. */
    public List<Checkpoint> complete() {
        return made.stream()
                .filter(checkpoint -> !checkpoint.isGivenUp())
                .sorted(Comparator.comparingLong(Checkpoint::epoch).reversed())
                .toList();
    }

    /**
     * When the next scheduled checkpoint is due, possibly in the past. Missed runs are combined into one.
     *
     * @param last the app's latest checkpoint run
     */
    public OptionalLong dueAtMs(Optional<CheckpointRun> last) {
        if (schedule == null || schedule.isOff()) {
            return OptionalLong.empty();
        }
        long nextMs = schedule.nextAfter(takenAtMs);
        long sinceMs = schedule.sinceMs();
        boolean hasFailed = last.filter(run -> run.isScheduled() && run.hasFailed() && run.startedAtMs() >= sinceMs)
                .isPresent();
        return OptionalLong.of(hasFailed ? Math.min(nextMs, last.get().endedAtMs() + RETRY_MS) : nextMs);
    }

    /** Treats a schedule timestamped by a fast clock as set long ago, so that it does not wait for that future time. */
    public AppCheckpoints asOf(long wallMs) {
        return schedule != null && ClockTolerance.isInFuture(schedule.sinceMs(), wallMs)
                ? new AppCheckpoints(appId, made, schedule.since(0), takenAtMs)
                : this;
    }

    AppCheckpoints with(Checkpoint checkpoint) {
        return with(Stream.concat(made.stream(), Stream.of(checkpoint))
                .skip(Math.max(0, made.size() + 1 - MADE_MAX))
                .toList());
    }

    AppCheckpoints with(List<Checkpoint> changed) {
        return new AppCheckpoints(appId, changed, schedule, takenAtMs);
    }

    AppCheckpoints withSchedule(@Nullable Schedule changed) {
        // Release the checkpoints of a removed schedule, or a later schedule would apply its retention to them.
        return new AppCheckpoints(
                appId, changed == null ? released().made : made, changed, changed == null ? 0 : takenAtMs);
    }

    /** A copy whose existing checkpoints are no longer subject to a schedule's retention. */
    public AppCheckpoints released() {
        return with(made.stream().map(Checkpoint::released).toList());
    }

    /** Adds the checkpoints of a replaced app, and takes its schedule if it has one. */
    AppCheckpoints inheriting(AppCheckpoints replaced) {
        AppCheckpoints next = replaced.schedule == null
                ? this
                : withSchedule(null).withSchedule(replaced.schedule).takenAt(replaced.takenAtMs);
        return next.with(
                Stream.concat(next.made.stream(), replaced.made.stream().map(Checkpoint::inherited))
                        .sorted(Comparator.comparingLong(Checkpoint::epoch))
                        .skip(Math.max(0, made.size() + replaced.made.size() - MADE_MAX))
                        .toList());
    }

    AppCheckpoints takenAt(long ms) {
        return new AppCheckpoints(appId, made, schedule, ms);
    }

    AppCheckpoints markedForDeletion(Set<Long> epochs) {
        UnaryOperator<Checkpoint> mark =
                checkpoint -> epochs.contains(checkpoint.epoch()) ? checkpoint.markedForDeletion() : checkpoint;
        return with(made.stream().map(mark).toList());
    }

    AppCheckpoints without(Set<Long> epochs) {
        return with(made.stream()
                .filter(checkpoint -> !epochs.contains(checkpoint.epoch()))
                .toList());
    }
}
