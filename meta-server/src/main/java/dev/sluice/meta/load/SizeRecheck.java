package dev.sluice.meta.load;

import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.LiveRowCount;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.MetaLeader;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link SizeGuard} again before a publish, if rows of the set have expired while it was downloaded, paused or held. Confined
 * to the leader's event loop.
 */
final class SizeRecheck {
    private static final Logger LOG = LoggerFactory.getLogger(SizeRecheck.class);
    private static final long RETRY_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final ReplicaServerAccess nodes;
    private final LoadDecisions decisions;
    private final Consumer<AppLoad> onChecked;

    /** The live rows with which a set was last accepted, by load id. The app's loaded rows can only have become fewer since. */
    private final Map<Long, Long> accepted = new HashMap<>();

    private final Set<Long> checking = new HashSet<>();

    /** {@code onChecked} is called when {@link #allowsPublish} should be asked again. */
    SizeRecheck(
            MetaLeader leader,
            EventLoop loop,
            ReplicaServerAccess nodes,
            LoadDecisions decisions,
            Consumer<AppLoad> onChecked) {
        this.leader = leader;
        this.loop = loop;
        this.nodes = nodes;
        this.decisions = decisions;
        this.onChecked = onChecked;
    }

    /** False until the guard has accepted the rows that the set has now. Starts that check, which may fail the load. */
    boolean allowsPublish(AppLoad load) {
        LiveRowCount live = load.liveRows();
        if (live == null || load.plan().conditionsOrNone().minSizePercent() == 0) {
            return true;
        }
        long now = SizeGuard.now(leader);
        long rows = live.at(now);
        if (rows >= accepted.getOrDefault(load.loadId(), live.counted())) {
            return true;
        }
        if (checking.add(load.loadId())) {
            loop.execute(() -> check(load, now, rows));
        }
        return false;
    }

    private void check(AppLoad load, long now, long rows) {
        var _ = SizeGuard.check(leader.state(), load.plan(), load.setSize().orElseThrow(), now, nodes)
                .thenApply(SizeGuard.Verdict::rejection)
                .whenComplete((rejection, failure) -> loop.execute(() -> {
                    if (failure != null) {
                        LOG.info("app {}: load {} waits: {}", load.plan().appId(), load.loadId(), failure.getMessage());
                        loop.schedule(RETRY_MS, () -> end(load));
                    } else if (rejection.isPresent()) {
                        reject(load, rejection.get());
                    } else {
                        accepted.keySet().removeIf(loadId -> !isInProgress(loadId));
                        accepted.put(load.loadId(), rows);
                        end(load);
                    }
                }));
    }

    private boolean isInProgress(long loadId) {
        return leader.state().loads().byApp().values().stream()
                .anyMatch(load -> load.loadId() == loadId && load.phase().isLoading());
    }

    private void reject(AppLoad load, LoadError error) {
        LOG.warn("app {}: load {}: {}", load.plan().appId(), load.loadId(), error);
        var _ = decisions
                .change(load.plan().appId(), latest -> latest.decideFailed(load.loadId(), error))
                .whenComplete((changed, failure) -> loop.schedule(RETRY_MS, () -> end(load)));
    }

    private void end(AppLoad load) {
        checking.remove(load.loadId());
        if (decisions.isLeading()) {
            onChecked.accept(load);
        }
    }
}
