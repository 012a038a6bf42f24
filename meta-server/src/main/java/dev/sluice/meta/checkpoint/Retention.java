package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.common.time.ClockTolerance;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppCheckpoints;
import dev.sluice.meta.state.Checkpoint;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Schedule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which app checkpoints may be deleted. Free of side effects.
 *
 * <p>A checkpoint is deleted only if the app has a newer, intact checkpoint in the store. The caller must verify that.
 */
final class Retention {
    private Retention() {}

    /**
     * The scheduled checkpoints that are past the schedule's retention and not in use, newest first. Those with epochs in {@code damaged}
     * do not count toward the number kept.
     */
    static List<Checkpoint> surplus(MetaState state, int appId, long wallMs, Set<Long> damaged) {
        AppCheckpoints checkpoints = state.checkpointsOf(appId);
        Schedule schedule = checkpoints.schedule();
        if (schedule == null || !state.requireApp(appId).isAvailable()) {
            return List.of();
        }
        List<Checkpoint> complete = checkpoints.complete();
        Map<Long, Long> madeAtMs = madeAtMs(complete, wallMs);
        List<Checkpoint> scheduled = complete.stream()
                .filter(Checkpoint::isScheduled)
                .filter(checkpoint -> checkpoint.provider().equals(schedule.provider())
                        && checkpoint.root().equals(schedule.root()))
                .toList();
        long oldestKept = scheduled.stream()
                .map(Checkpoint::epoch)
                .filter(epoch -> !damaged.contains(epoch))
                .skip(schedule.keep() - 1L)
                .findFirst()
                .orElse(0L);
        return scheduled.stream()
                .filter(checkpoint -> checkpoint.epoch() < oldestKept)
                .filter(checkpoint -> wallMs - madeAtMs.getOrDefault(checkpoint.epoch(), wallMs) >= schedule.keepMs())
                .filter(checkpoint -> findUse(state, checkpoint).isEmpty())
                .toList();
    }

    /**
     * When each checkpoint was completed, by epoch. A timestamp in the future is from a clock that was ahead: that checkpoint counts
     * as made when its successor was.
     */
    private static Map<Long, Long> madeAtMs(List<Checkpoint> newestFirst, long wallMs) {
        Map<Long, Long> times = new HashMap<>();
        long successorMs = wallMs;
        for (Checkpoint checkpoint : newestFirst) {
            long stampedMs = checkpoint.endedAtMs();
            successorMs = ClockTolerance.isInFuture(stampedMs, wallMs) ? successorMs : stampedMs;
            times.put(checkpoint.epoch(), successorMs);
        }
        return times;
    }

    /** Describes a checkpoint or load that is reading the checkpoint; empty if it is not in use. */
    static Optional<String> findUse(MetaState state, Checkpoint checkpoint) {
        Optional<String> next = state.checkpointRuns().stream()
                .filter(run -> run.isUnderWay() && run.parentEpoch() == checkpoint.epoch())
                .map(run -> "checkpoint " + run.epoch() + " is reusing files of this checkpoint")
                .findFirst();
        return next.isPresent() ? next : findReader(state, checkpoint);
    }

    private static Optional<String> findReader(MetaState state, Checkpoint checkpoint) {
        return state.loads().byApp().values().stream()
                .filter(load -> checkpoint.isReadBy(load.plan().source()))
                .filter(load -> isNeeded(state, load))
                .map(load -> "app '" + state.requireApp(load.plan().appId()).name()
                        + "' is being loaded from this checkpoint")
                .findFirst();
    }

    /** A failed restore still needs its checkpoint, since it may be retried. */
    private static boolean isNeeded(MetaState state, AppLoad load) {
        App app = state.requireApp(load.plan().appId());
        return load.phase().isLoading() || (app.isAvailable() && RestoredApps.isClosed(app));
    }
}
