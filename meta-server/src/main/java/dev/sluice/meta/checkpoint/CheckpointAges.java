package dev.sluice.meta.checkpoint;

import dev.sluice.common.time.Clock;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppCheckpoints;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Schedule;
import java.util.List;

/** Computes the age of the data that a restore would bring back. It needs only the replicated state, so it works on every member. */
public final class CheckpointAges {
    private final MetaLeader leader;
    private final Clock clock;

    /** Creates a view of the given server's state. */
    public CheckpointAges(MetaLeader leader, Clock clock) {
        this.leader = leader;
        this.clock = clock;
    }

    /** The apps, not yet expired, that have a checkpoint or a schedule. */
    public List<App> apps() {
        MetaState state = leader.state();
        return state.appCheckpoints().stream()
                .map(checkpoints -> state.requireApp(checkpoints.appId()))
                .toList();
    }

    /** Seconds since the newest complete checkpoint started or, before the first, since the schedule was set; 0 if there is neither. */
    public double seconds(int appId) {
        MetaState state = leader.state();
        AppCheckpoints checkpoints = state.checkpointsOf(appId);
        long sinceMs = checkpoints.complete().stream()
                .findFirst()
                .map(newest -> newest.atMs())
                .or(() -> checkpoints.findSchedule().map(Schedule::sinceMs))
                .orElse(0L);
        boolean isThere = state.findApp(appId).filter(App::isAvailable).isPresent();
        return sinceMs == 0 || !isThere ? 0 : Math.max(0, clock.wallMs() - sinceMs) / 1000.0;
    }
}
