package dev.sluice.integration.meta;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.rpc.transport.RpcIo;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.Readiness;
import io.netty.util.concurrent.EventExecutor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** B.37: evicting a server that its clients keep busy would only move those clients to the next server. */
@Tag("long")
final class BusyServerTest {
    private static final int REPLICAS = 3;
    private static final Duration TASK = Duration.ofMillis(900);
    /** Longer than the history of a link's probes. */
    private static final int TASKS = 25;

    @Test
    void busyNetworkThreadsAreNoBadLink(@TempDir Path directory) throws Exception {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, REPLICAS)
                .with(Map.of(
                        "meta_server.node_lease_ms",
                        "60000",
                        "meta_server.node_grace_ms",
                        "61000",
                        "replication.prepare_timeout_ms_for_secondaries",
                        "60000"));
        try (Onebox onebox = Onebox.start(layout);
                SluiceClient client = SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS)) {
            Readiness.await(client, REPLICAS, 60_000);
            client.admin().createApp("users", 1, REPLICAS, Map.of(), false);
            client.admin().awaitHealthy("users", 60_000);
            var before = client.admin().queryConfig("users").getPartitions().get(0);

            List<Future<?>> tasks = new ArrayList<>();
            for (EventExecutor thread : networkThreads(onebox).group()) {
                for (int task = 0; task < TASKS; task++) {
                    tasks.add(thread.schedule(() -> LockSupport.parkNanos(TASK.toNanos()), task, TimeUnit.SECONDS));
                }
            }
            for (Future<?> task : tasks) {
                task.get();
            }

            var after = client.admin().queryConfig("users").getPartitions().get(0);
            assertThat(after.getBallot()).as("%s", after).isEqualTo(before.getBallot());
        }
    }

    /** The threads that serve the first replica server's port, which it opens before any others. */
    private static RpcIo networkThreads(Onebox onebox) throws Exception {
        Object server = Objects.requireNonNull(((Map<?, ?>) field(onebox, "replicaServers")).get(0));
        return (RpcIo) ((Collection<?>) field(server, "opened"))
                .stream()
                        .filter(RpcIo.class::isInstance)
                        .reduce((later, earlier) -> earlier)
                        .orElseThrow();
    }

    private static Object field(Object owner, String name) throws Exception {
        return ReflectionSupport.tryToReadFieldValue(owner.getClass().getDeclaredField(name), owner)
                .get();
    }
}
