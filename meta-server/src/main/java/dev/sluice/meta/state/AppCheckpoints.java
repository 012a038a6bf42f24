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
 * The checkpoints of an app that this cluster has made, and when more are to follow.
 *
 * @param made that are complete or being deleted, the oldest first
 * @param takenAtMs when the schedule has begun one last, since 1970; 0: it has not yet
 */
public record AppCheckpoints(
        int appId, List<Checkpoint> made, @Nullable Schedule schedule, long takenAtMs) {
    /** More are not remembered: the oldest are still where they are, and nobody deletes them by itself. */
    public static final int MADE_MAX = 1_000;

    /** One that a schedule wanted and that failed is tried again after that time, unless the next one is due before. */
    static final long RETRY_MS = 600_000;

    /** A schedule keeps no more: those that operators make and those that are being deleted have to be remembered, too. */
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

    /** Those that are not being deleted, the newest first. */
    public List<Checkpoint> complete() {
        return made.stream()
                .filter(checkpoint -> !checkpoint.isGivenUp())
                .sorted(Comparator.comparingLong(Checkpoint::epoch).reversed())
                .toList();
    }

    /**
     * When the schedule wants the next one; that may be long past. However many were missed, one stands for all.
     *
     * @param last save of the app
     */
    public OptionalLong dueAtMs(Optional<CheckpointRun> last) {
        if (schedule == null || schedule.isOff()) {
            return OptionalLong.empty();
        }
        long nextMs = schedule.nextAfter(takenAtMs);
        long sinceMs = schedule.sinceMs();
        boolean hasFailed = last.filter(save -> save.isScheduled() && save.hasFailed() && save.startedAtMs() >= sinceMs)
                .isPresent();
        return OptionalLong.of(hasFailed ? Math.min(nextMs, last.get().endedAtMs() + RETRY_MS) : nextMs);
    }

    /** A schedule that was set by a clock that was ahead counts as set long ago, so that it does not wait for that time. */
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
        // What a schedule has made that ends is nobody's: the next one would delete it by its own rule.
        List<Checkpoint> known =
                changed == null ? made.stream().map(Checkpoint::released).toList() : made;
        return new AppCheckpoints(appId, known, changed, changed == null ? 0 : takenAtMs);
    }

    AppCheckpoints takenAt(long ms) {
        return new AppCheckpoints(appId, made, schedule, ms);
    }

    AppCheckpoints givenUp(Set<Long> epochs) {
        UnaryOperator<Checkpoint> mark =
                checkpoint -> epochs.contains(checkpoint.epoch()) ? checkpoint.givenUp() : checkpoint;
        return with(made.stream().map(mark).toList());
    }

    AppCheckpoints without(Set<Long> epochs) {
        return with(made.stream()
                .filter(checkpoint -> !epochs.contains(checkpoint.epoch()))
                .toList());
    }
}
