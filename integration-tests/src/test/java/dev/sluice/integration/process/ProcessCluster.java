package dev.sluice.integration.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.bulkload.build.BuildOptions;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.write.FileSetBuilder;
import dev.sluice.client.AdminClient;
import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.LoadSource;
import dev.sluice.client.LoadStatus;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.demo.ReplicaDigests;
import dev.sluice.dist.onebox.FreePorts;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A cluster of real processes with one app, and its client. */
final class ProcessCluster implements AutoCloseable {
    static final String APP = "orders";
    static final int REPLICAS = 3;
    static final Duration PATIENCE = Duration.ofMinutes(2);
    static final ClientOptions CLIENT =
            ClientOptions.DEFAULTS.withTimeoutMs(20_000).withAdminTimeoutMs(20_000);

    private final Path directory;
    private OneboxLayout layout;
    private final OneboxProcesses processes;
    private final SluiceClient client;
    private final int appId;
    private final int partitions;

    private ProcessCluster(
            Path directory, OneboxLayout layout, OneboxProcesses processes, SluiceClient client, int partitions) {
        this.directory = directory;
        this.layout = layout;
        this.processes = processes;
        this.client = client;
        this.partitions = partitions;
        Readiness.await(client, REPLICAS, (int) PATIENCE.toMillis());
        // On a busy machine, a server that has just started can lose its short lease again.
        this.appId = await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).contains("nodes are alive"))
                .until(() -> admin().createApp(APP, partitions, REPLICAS, Map.of(), false), id -> id > 0);
        awaitHealthy();
    }

    /** Starts the cluster and waits until the app is healthy. */
    static ProcessCluster start(Path directory, int partitions, Map<String, String> options, ClientOptions client)
            throws IOException {
        return start(directory, partitions, options, client, FastStartupJvmOptions.withClassArchive());
    }

    static ProcessCluster start(
            Path directory, int partitions, Map<String, String> options, ClientOptions client, List<String> jvmOptions)
            throws IOException {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, REPLICAS)
                .with(options);
        OneboxProcesses processes = OneboxProcesses.start(layout, jvmOptions);
        try {
            SluiceClient connected = SluiceClient.connect(layout.metaServers(), client);
            try {
                return new ProcessCluster(directory, layout, processes, connected, partitions);
            } catch (RuntimeException | Error e) {
                connected.close();
                throw e;
            }
        } catch (RuntimeException | Error e) {
            processes.close();
            throw e;
        }
    }

    OneboxLayout layout() {
        return layout;
    }

    OneboxProcesses processes() {
        return processes;
    }

    /** Restarts a killed replica server with an empty disk and a new address. */
    void startElsewhere(int index) throws IOException {
        new LocalFileSystem().deleteTree(processes.replicaDirectory(index));
        List<HostPort> servers = new ArrayList<>(layout.replicaServers());
        servers.set(index, FreePorts.find(1).get(0));
        layout = new OneboxLayout(layout.directory(), layout.metaServers(), servers, layout.overrides());
        processes.useLayout(layout);
        processes.startReplicaServer(index);
    }

    SluiceClient client() {
        return client;
    }

    AdminClient admin() {
        return client.admin();
    }

    void awaitHealthy() {
        admin().awaitHealthy(APP, (int) PATIENCE.toMillis());
    }

    /** Builds a file set of those rows in a store of that name, ready to be loaded. */
    LoadSource buildFileSet(String store, RowSource rows) throws Exception {
        Path root = directory.resolve(store);
        FileSetLocation location = new FileSetLocation(root.toString(), "here", APP);
        BuildOptions options = BuildOptions.of(
                        new BulkLoadInfo(appId, APP, partitions),
                        directory.resolve("build"),
                        System.currentTimeMillis())
                .withSst(new SstOptions(64 << 20, SstOptions.Compression.LZ4));
        new FileSetBuilder(LocalBlockStore.ofAbsolutePaths(), location, options)
                .build(rows, new StopSignal(), progress -> {});
        return LoadSource.merge(APP, "here", OneboxLayout.PROVIDER, root.toString());
    }

    /** Runs a remote command and asserts that it returns "ok". */
    void command(HostPort server, String command, String... arguments) {
        assertThat(admin().remoteCommand(server, command, List.of(arguments)))
                .as("%s %s", command, List.of(arguments))
                .contains("\"ok\"");
    }

    LoadStatus awaitStatus(Predicate<LoadStatus> wanted) {
        return await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .ignoreException(ClientException.class)
                .until(() -> admin().queryBulkLoad(APP), wanted);
    }

    /** Waits until every partition has all its members, and they have the same data. */
    ReplicaDigests awaitEqualReplicas() {
        return await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(100))
                .ignoreException(ClientException.class)
                .until(
                        () -> ReplicaDigests.of(admin(), layout.replicaServers(), appId, partitions),
                        digests -> digests.faults(REPLICAS).isEmpty() && areMembers(digests));
    }

    /** A restarted server reports digests before it has registered, and before it has applied the end of its logs. */
    private static boolean areMembers(ReplicaDigests digests) {
        return digests.byPartition().values().stream()
                .flatMap(List::stream)
                .map(ReplicaDigests.Entry::role)
                .allMatch(role -> role.equals("PRIMARY") || role.equals("SECONDARY"));
    }

    /** Waits until no replica keeps files that were fetched for a load. */
    void awaitNothingStaged() {
        for (int i = 0; i < REPLICAS; i++) {
            int server = i;
            await().atMost(PATIENCE)
                    .ignoreException(UncheckedIOException.class)
                    .untilAsserted(() -> assertThat(staged(server)).isEmpty());
        }
    }

    /** Returns the staged load files of a server's replicas. */
    List<String> staged(int server) throws IOException {
        try (Stream<Path> paths = Files.walk(processes.replicaDirectory(server))) {
            return paths.map(Path::toString)
                    .filter(path -> path.matches(".*/load/[^/]+"))
                    .toList();
        }
    }

    @Override
    public void close() {
        try {
            client.close();
        } finally {
            processes.close();
        }
    }

    static void signal(String name, long pid) throws IOException, InterruptedException {
        Process kill =
                new ProcessBuilder("kill", name, Long.toString(pid)).inheritIO().start();
        assertThat(kill.waitFor()).as("kill %s %d", name, pid).isZero();
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
