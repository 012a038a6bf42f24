package dev.sluice.meta.checkpoint;

import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Command;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.AppCheckpoints;
import dev.sluice.meta.state.CheckpointRecord.CheckpointStarted;
import dev.sluice.meta.state.MetaState;
import java.time.DateTimeException;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts scheduled checkpoints while this server leads. It polls, so it need not track what a due checkpoint is waiting for. Confined to
 * the leader's event loop.
 */
public final class ScheduleDriver implements StateListener {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduleDriver.class);
    private static final long POLL_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final Set<Integer> unreadable = new HashSet<>();
    /** 0 while this server does not lead. */
    private long leadingTerm;

    /** Creates the driver, which is active only while this server leads. */
    public ScheduleDriver(MetaLeader leader, EventLoop loop) {
        this.leader = leader;
        this.loop = loop;
    }

    @Override
    public void onLeading(long term, MetaState state) {
        leadingTerm = term;
        poll(term);
    }

    @Override
    public void onLeadershipLost() {
        leadingTerm = 0;
    }

    private void poll(long term) {
        if (leadingTerm != term) {
            return;
        }
        loop.schedule(POLL_MS, () -> poll(term));
        if (leader.clock().awaitsHeartbeat()) {
            return;
        }
        MetaState state = leader.state();
        unreadable.removeIf(state::isExpired);
        for (AppCheckpoints checkpoints : state.appCheckpoints()) {
            poll(state, checkpoints.appId());
        }
    }

    private void poll(MetaState state, int appId) {
        try {
            if (ScheduleRules.next(state, appId, leader.clock().laterMs()).isPresent()) {
                startCheckpoint(appId);
            }
        } catch (DateTimeException e) {
            // The leader that accepted the schedule knew a time zone that this one lacks. Do not block other apps.
            if (unreadable.add(appId)) {
                LOG.warn("app {}: this server cannot run the checkpoint schedule: {}", appId, e.getMessage());
            }
        }
    }

    private void startCheckpoint(int appId) {
        // Decide again inside the command, since another start may be in flight.
        Command<Boolean> command = (state, wallMs) -> ScheduleRules.next(
                        state, appId, leader.clock().laterMs())
                .map(run -> Decision.record(true, new CheckpointStarted(run)))
                .orElseGet(() -> Decision.reply(false));
        var _ = leader.submit(command).whenComplete((hasBegun, refused) -> {
            if (refused != null) {
                LOG.warn("app {}: could not start the scheduled checkpoint yet", appId, refused);
            } else if (hasBegun) {
                LOG.info("app {}: starting the scheduled checkpoint", appId);
            }
        });
    }
}
