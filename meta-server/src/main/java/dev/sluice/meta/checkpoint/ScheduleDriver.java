package dev.sluice.meta.checkpoint;

import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Command;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.AppCheckpoints;
import dev.sluice.meta.state.CheckpointRecord.SaveStarted;
import dev.sluice.meta.state.MetaState;
import java.time.DateTimeException;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins the checkpoints that schedules want, while this server leads. It looks again and again, so it need not know what one that is
 * due waits for. Belongs to the leader's event loop.
 */
public final class ScheduleDriver implements StateListener {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduleDriver.class);
    private static final long LOOK_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final Set<Integer> unreadable = new HashSet<>();
    /** 0: this server does not lead. */
    private long leadingTerm;

    /** Of the group that this server leads. */
    public ScheduleDriver(MetaLeader leader, EventLoop loop) {
        this.leader = leader;
        this.loop = loop;
    }

    @Override
    public void onLeading(long term, MetaState state) {
        leadingTerm = term;
        look(term);
    }

    @Override
    public void onLeadershipLost() {
        leadingTerm = 0;
    }

    private void look(long term) {
        if (leadingTerm != term) {
            return;
        }
        loop.schedule(LOOK_MS, () -> look(term));
        if (leader.clock().awaitsHeartbeat()) {
            return;
        }
        MetaState state = leader.state();
        unreadable.removeIf(state::isExpired);
        for (AppCheckpoints checkpoints : state.appCheckpoints()) {
            look(state, checkpoints.appId());
        }
    }

    private void look(MetaState state, int appId) {
        try {
            if (ScheduleRules.next(state, appId, leader.clock().laterMs()).isPresent()) {
                begin(appId);
            }
        } catch (DateTimeException e) {
            // The leader that took the schedule knew more time zones than this one. The other apps do not wait for
            // that.
            if (unreadable.add(appId)) {
                LOG.warn("app {}: its schedule cannot be followed here: {}", appId, e.getMessage());
            }
        }
    }

    private void begin(int appId) {
        // Decided anew, since another one may be on its way into the journal.
        Command<Boolean> command = (state, wallMs) -> ScheduleRules.next(
                        state, appId, leader.clock().laterMs())
                .map(save -> Decision.record(true, new SaveStarted(save)))
                .orElseGet(() -> Decision.reply(false));
        var unused = leader.submit(command).whenComplete((hasBegun, refused) -> {
            if (refused != null) {
                LOG.warn("app {}: the checkpoint that is due does not begin yet", appId, refused);
            } else if (hasBegun) {
                LOG.info("app {}: begins the checkpoint that is due", appId);
            }
        });
    }
}
