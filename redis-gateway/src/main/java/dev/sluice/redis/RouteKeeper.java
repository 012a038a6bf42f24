package dev.sluice.redis;

import dev.sluice.client.SharedRoutes;
import dev.sluice.common.time.ThreadEventLoop;
import dev.sluice.wire.admin.SavedRoutes;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the routes of even an idle gateway current and saved, and logs the loss and the return of the meta quorum. It has its own thread. */
final class RouteKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RouteKeeper.class);
    private static final long REFRESH_MS = 1_000;
    private static final long WATCH_MS = 250;
    private static final long WARNING_GAP_MS = 60_000;

    private final ThreadEventLoop loop = new ThreadEventLoop("redis-gateway-routes");
    private final SharedRoutes routes;
    private final @Nullable RouteFile file;
    private final String onlyApp;
    private boolean isDegraded;
    private long warnedAtMs;
    private String saveProblem = "";

    /** @param onlyApp empty if the gateway serves all apps */
    RouteKeeper(SharedRoutes routes, @Nullable RouteFile file, String onlyApp) {
        this.routes = routes;
        this.file = file;
        this.onlyApp = onlyApp;
    }

    void start() {
        if (file != null) {
            file.read().ifPresent(routes::restore);
        }
        loop.execute(this::refresh);
        loop.execute(this::watch);
    }

    private void refresh() {
        var _ = routes.refresh(onlyApp)
                .whenComplete((current, failure) -> loop.execute(() -> {
                    loop.schedule(REFRESH_MS, this::refresh);
                    if (failure == null) {
                        save(current);
                    } else {
                        LOG.debug("Cannot refresh the routes", failure);
                    }
                }));
    }

    private void save(SavedRoutes current) {
        String problem = "";
        if (file != null) {
            try {
                file.write(current);
            } catch (IOException e) {
                problem = "cannot write " + file + ": " + e;
            }
        } else if (!current.getRoutes().isEmpty()) {
            problem = "set " + GatewayOptions.STATE_DIR;
        }
        if (!problem.isEmpty() && !problem.equals(saveProblem)) {
            LOG.warn(
                    "The routes are not saved, so reads would fail after a restart without a meta quorum: {}", problem);
        }
        saveProblem = problem;
    }

    private void watch() {
        loop.schedule(WATCH_MS, this::watch);
        routes.watchSurvivors();
        Optional<String> outage = routes.findOutage();
        if (outage.isPresent() && (!isDegraded || loop.nowMs() - warnedAtMs >= WARNING_GAP_MS)) {
            warnedAtMs = loop.nowMs();
            LOG.warn(
                    "The gateway is degraded, because {}. Start any missing meta servers. Apps that allow stale reads: {}",
                    outage.get(),
                    routes.appsWithStaleReads());
        } else if (outage.isEmpty() && isDegraded) {
            LOG.info("The meta quorum is available, and the gateway is no longer degraded");
        }
        isDegraded = outage.isPresent();
    }

    @Override
    public void close() {
        loop.close();
    }
}
