package dev.sluice.replica.upkeep;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.storage.OffLoop;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the steps that build and save a replica's entity filter on a pool. Confined to the replica's event loop. */
final class EntityFilterBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(EntityFilterBuilder.class);
    private static final long STEP_MS = 50;
    private static final long RETRY_MS = 600_000;

    private final Gpid gpid;
    private final EventLoop loop;
    private final Executor pool;
    private final FilterScanBudget budget;
    private long nextStepAtMs = Long.MIN_VALUE;

    EntityFilterBuilder(Gpid gpid, EventLoop loop, Executor pool, FilterScanBudget budget) {
        this.gpid = gpid;
        this.loop = loop;
        this.pool = pool;
        this.budget = budget;
    }

    /** A failure does not count as damage of the replica, which can serve without a filter. */
    void onTick(EngineMaintenance engine) {
        if (loop.nowMs() < nextStepAtMs || !engine.isEntityFilterDue()) {
            return;
        }
        nextStepAtMs = Long.MAX_VALUE;
        OffLoop.call(pool, loop, () -> step(engine), (isScanning, failure) -> {
            nextStepAtMs = Boolean.TRUE.equals(isScanning) ? budget.charge(loop.nowMs(), STEP_MS) : loop.nowMs();
            // Nothing is due in an engine that was closed meanwhile.
            if (failure != null && engine.isEntityFilterDue()) {
                LOG.warn(
                        "{}: reads of missing entities use the disk; retrying in {} s", gpid, RETRY_MS / 1000, failure);
                nextStepAtMs += RETRY_MS;
            }
        });
    }

    private boolean step(EngineMaintenance engine) {
        long endMs = loop.nowMs() + STEP_MS;
        return engine.buildEntityFilter(() -> loop.nowMs() >= endMs);
    }
}
