package dev.sluice.integration.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.AdminClient;
import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.integration.SharedCluster;
import dev.sluice.integration.redis.TestGateway;
import dev.sluice.meta.state.Partition;
import dev.sluice.testing.Leases;
import dev.sluice.wire.admin.ConfigType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/** One meta server and three replica servers with {@link EngineGates}, in this process. Every server has a replica of every app. */
final class StoppableCluster implements AutoCloseable {
    static final int SERVERS = 3;

    /** The server that has no primary when an event begins. */
    static final int SECONDARY = 2;

    private static final int PATIENCE_MS = 90_000;
    private static final String SLOTS = "100";

    final EngineGates gates = new EngineGates();
    private final Onebox onebox;
    private final SluiceClient client;
    private final TestGateway gateway;

    StoppableCluster(Path directory) throws IOException {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, SERVERS)
                .with(Leases.LONG)
                .with(Map.of(
                        "meta_server.allow_fault_points", "true",
                        "meta_server.bulk_load_node_max_ingesting_count", SLOTS,
                        "replication.learn_app_max_concurrent_count", SLOTS,
                        "pegasus.server.manual_compact_concurrent_max", "64",
                        "replication.prepare_timeout_ms_for_secondaries", "20000",
                        "replication.transfer_throttle_adaptive", "false",
                        "replication.expired_rows_interval_seconds", "1",
                        "replication.expired_rows_keep_seconds", "0"));
        onebox = Onebox.start(layout);
        for (int server = 0; server < SERVERS; server++) {
            onebox.stopReplicaServerGracefully(server);
            start(server);
        }
        client = SluiceClient.connect(
                layout.metaServers(),
                ClientOptions.DEFAULTS
                        .withTimeoutMs(PATIENCE_MS)
                        .withAttemptTimeoutMs(PATIENCE_MS)
                        .withAdminTimeoutMs(PATIENCE_MS));
        SharedCluster.makeHealthy(onebox, client);
        gateway = TestGateway.writing(layout.metaServers());
    }

    static ConditionFactory eventually() {
        return await().pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .atMost(Duration.ofMillis(PATIENCE_MS));
    }

    AdminClient admin() {
        return client.admin();
    }

    Table table(String app) {
        return client.table(app);
    }

    int gatewayPort() {
        return gateway.port();
    }

    List<HostPort> servers() {
        return onebox.layout().replicaServers();
    }

    /** Waits until the app's partition has that many members, and a primary. */
    void awaitMembers(int appId, int count) {
        // A restarted meta server has no partitions until it has read its journal.
        eventually()
                .ignoreException(NoSuchElementException.class)
                .until(
                        () -> partition(appId),
                        partition -> !partition.waitsForElection()
                                && partition.primary() != null
                                && partition.configuration().members().size() == count);
    }

    private Partition partition(int appId) {
        return onebox.metaState(0).findPartition(new Gpid(appId, 0)).orElseThrow();
    }

    /** Returns once the meta leader has recorded the new primary. */
    void movePrimary(int appId, int server) {
        HostPort next = servers().get(server);
        eventually().ignoreExceptionsInstanceOf(ClientException.class).until(() -> {
            if (next.equals(partition(appId).primary())) {
                return true;
            }
            // Refused while an earlier move is running.
            admin().operations().propose(new Gpid(appId, 0), ConfigType.CT_UPGRADE_TO_PRIMARY, next, next, false);
            return false;
        });
    }

    void allowDownloads(boolean allows) {
        for (HostPort server : servers()) {
            admin().remoteCommand(
                            server,
                            "replica.max-concurrent-bulk-load-downloading-count",
                            List.of(allows ? SLOTS : "0"));
        }
    }

    /** Waits until the server has the order to download the app's files, and waits for a slot. */
    void awaitQueuedDownload(int appId, int server) {
        eventually()
                .until(() -> admin().remoteCommand(servers().get(server), "replica.query-bulk-load-slots", List.of())
                        .matches("(?s).*[\\[ ]" + appId + "\\.0@.*"));
    }

    /** Whether the meta leader may decide to publish. A restart allows it again. */
    void allowDecisions(boolean allows) {
        assertThat(admin().remoteCommand(
                                onebox.layout().metaServers().get(0),
                                "meta.fault-point",
                                List.of("load.before-publish", allows ? "release" : "hold")))
                .doesNotContain("ERR");
    }

    /** The server loses its unflushed rows. It gives up its lease, which only saves the wait for the failover. */
    void crash(int server) {
        gates.crash(server, () -> onebox.stopReplicaServerGracefully(server));
    }

    /** The meta leader finds all replica servers gone at once. */
    void crashAll() throws IOException {
        onebox.stopMetaServer(0);
        for (int server = 0; server < SERVERS; server++) {
            int crashed = server;
            gates.crash(server, () -> onebox.stopReplicaServer(crashed));
        }
        onebox.startMetaServer(0);
    }

    void wipe(int server) throws IOException {
        new LocalFileSystem().deleteTree(diskOf(server));
    }

    void deleteStagedFiles(int server) throws IOException {
        List<Path> directories;
        try (Stream<Path> all = Files.walk(diskOf(server))) {
            directories = all.filter(path -> path.endsWith("load")).toList();
        }
        assertThat(directories).isNotEmpty();
        for (Path directory : directories) {
            new LocalFileSystem().deleteTree(directory);
        }
    }

    private Path diskOf(int server) {
        return onebox.layout().directory().resolve("replica-" + (server + 1));
    }

    void start(int server) throws IOException {
        onebox.startReplicaServer(server, engines -> gates.decorate(server, engines));
    }

    void restartMetaServer() throws IOException {
        onebox.stopMetaServer(0);
        onebox.startMetaServer(0);
    }

    @Override
    public void close() {
        gates.removeAll();
        gateway.close();
        client.close();
        onebox.close();
    }
}
