package dev.sluice.meta.load;

import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.Holds;
import dev.sluice.meta.state.LoadRecord.LoadChanged;
import dev.sluice.meta.state.MetaState;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Commits the publishes and expiries that {@link HoldRules} decides, one at a time. Confined to the leader's event loop. */
final class HoldDriver {
    private static final Logger LOG = LoggerFactory.getLogger(HoldDriver.class);
    private static final long TICK_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final ReplicaServerAccess nodes;
    private final LoadFaults faults;
    private final BooleanSupplier isLeading;
    private final Predicate<AppLoad> allowsPublish;
    private boolean isDeciding;
    private boolean isTickScheduled;

    HoldDriver(
            MetaLeader leader,
            EventLoop loop,
            ReplicaServerAccess nodes,
            LoadFaults faults,
            BooleanSupplier isLeading,
            Predicate<AppLoad> allowsPublish) {
        this.leader = leader;
        this.loop = loop;
        this.nodes = nodes;
        this.faults = faults;
        this.isLeading = isLeading;
        this.allowsPublish = allowsPublish;
    }

    /** Called when the state has changed. Calls itself periodically while any load has a hold. */
    void consider() {
        MetaState committed = leader.state();
        if (!isLeading.getAsBoolean()
                || committed.loads().byApp().values().stream().noneMatch(AppLoad::isHolding)) {
            return;
        }
        if (!isTickScheduled) {
            isTickScheduled = true;
            loop.schedule(TICK_MS, () -> {
                isTickScheduled = false;
                consider();
            });
        }
        if (!isDeciding && !next(committed, loop.wallMs()).isEmpty()) {
            isDeciding = true;
            loop.execute(this::submit);
        }
    }

    private void submit() {
        var _ = leader.submit((state, wallMs) -> {
                    List<LoadChanged> records = next(state, wallMs);
                    return records.isEmpty() ? Decision.reply(false) : faults.propose(true, records);
                })
                .whenComplete((changed, failure) -> loop.execute(() -> {
                    isDeciding = false;
                    if (failure != null) {
                        LOG.warn("Could not record the next step of a held load; will retry", failure);
                    } else if (changed) {
                        consider();
                    }
                }));
    }

    private List<LoadChanged> next(MetaState state, long wallMs) {
        for (AppLoad load : state.loads().byApp().values()) {
            List<LoadChanged> records = load.isHolding() ? next(state, load, wallMs) : List.of();
            if (!records.isEmpty() && !faults.isHeld(records)) {
                return records;
            }
        }
        return List.of();
    }

    private List<LoadChanged> next(MetaState state, AppLoad load, long wallMs) {
        // Epochs stop only when the committed state says that the publish is due.
        MetaState committed = leader.state();
        boolean isDue = Holds.isDue(state, load)
                && committed
                        .loads()
                        .find(load.plan().appId())
                        .filter(known -> Holds.isDue(committed, known))
                        .isPresent();
        return isDue && state.loads().approvedWith(load).stream().allMatch(allowsPublish)
                ? HoldRules.publish(state, load, state.loads().nextTick(Math.max(wallMs, nodes.newestEpoch() + 1)))
                : HoldRules.expire(state, load, leader.clock().agreedMs());
    }
}
