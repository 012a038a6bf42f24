package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.common.data.RestoreEnvs;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppRecord.AppEnvsChanged;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a restored app to clients once its load has succeeded. Apps being restored are marked in their envs, so that the mark survives a
 * failover. Until then, also after a failed restore, the app refuses clients, epochs and other loads, and counts as unreadable.
 */
public final class RestoredApps implements StateListener {
    private static final Logger LOG = LoggerFactory.getLogger(RestoredApps.class);

    private static final long RETRY_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private boolean leading;

    /** Creates the listener, which is active only while this server leads. */
    public RestoredApps(MetaLeader leader, EventLoop loop) {
        this.leader = leader;
        this.loop = loop;
    }

    /** True if the app's restore ended without success. No client has seen the app, so the restore may be restarted. */
    static boolean isToBeRestoredAgain(MetaState state, App app) {
        return isClosed(app)
                && state.loads()
                        .find(app.id())
                        .map(load -> !load.phase().isLoading() && !hasSucceeded(load))
                        .orElse(true);
    }

    /** True until the restored app is opened to clients. */
    static boolean isClosed(App app) {
        return RestoreEnvs.isInProgress(app.envs());
    }

    private static boolean hasSucceeded(AppLoad load) {
        return load.phase().status() == BulkLoadStatus.BLS_SUCCEED;
    }

    @Override
    public void onLeading(long term, MetaState state) {
        leading = true;
        state.loads().byApp().values().forEach(load -> openIfRestored(state, load));
    }

    @Override
    public void onLeadershipLost() {
        leading = false;
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
        if (!leading || after.loads().equals(before.loads())) {
            return;
        }
        for (AppLoad load : after.loads().byApp().values()) {
            if (hasSucceeded(load)
                    && !before.loads()
                            .find(load.plan().appId())
                            .filter(RestoredApps::hasSucceeded)
                            .isPresent()) {
                openIfRestored(after, load);
            }
        }
    }

    private void openIfRestored(MetaState seen, AppLoad load) {
        int appId = load.plan().appId();
        if (!hasSucceeded(load) || !isClosed(seen, appId)) {
            return;
        }
        var _ = leader.submit((state, wallMs) -> isClosed(state, appId)
                        ? Decision.record(
                                true,
                                new AppEnvsChanged(
                                        appId,
                                        new TreeMap<>(),
                                        RestoreEnvs.CLOSED.keySet().stream()
                                                .sorted()
                                                .toList()))
                        : Decision.reply(false))
                .whenComplete((isOpened, refused) -> {
                    if (refused == null) {
                        LOG.info("app {}: restored and available to clients", appId);
                    } else if (leading) {
                        loop.schedule(RETRY_MS, () -> openIfRestored(leader.state(), load));
                    }
                });
    }

    private static boolean isClosed(MetaState state, int appId) {
        return state.findApp(appId)
                .filter(app -> app.isAvailable() && isClosed(app))
                .isPresent();
    }
}
