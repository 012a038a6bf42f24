package dev.sluice.benchmarks.load;

import dev.sluice.client.AdminClient;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.Epochs;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A fresh cluster of one meta server and three replica servers. Closing it deletes its data. */
final class Cluster implements AutoCloseable {
    static final int REPLICAS = 3;

    private static final int TIMEOUT_MS = 60_000;
    private static final String BYTES_FROM_STORE = "bulk_load_download_file_bytes_total";

    private final OneboxLayout layout;
    private final Runnable stopServers;
    /** The meta server, then the replica servers; empty if they run in this process. */
    private final List<Long> pids;

    private final SluiceClient client;

    private Cluster(OneboxLayout layout, Runnable stopServers, List<Long> pids, SluiceClient client) {
        this.layout = layout;
        this.stopServers = stopServers;
        this.pids = pids;
        this.client = client;
    }

    /** Starts the cluster in this process, and waits until it is ready. */
    static Cluster start(Path directory, Map<String, String> settings) throws IOException {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, REPLICAS).with(settings);
        return connect(layout, Onebox.start(layout)::close, List.of(), () -> {});
    }

    /** Starts a process for each server, and waits until the cluster is ready. */
    static Cluster startProcesses(Path directory, Map<String, String> settings, List<String> jvmOptions)
            throws IOException {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, REPLICAS).with(settings);
        OneboxProcesses servers = OneboxProcesses.start(layout, jvmOptions);
        List<Long> pids = new ArrayList<>(List.of(servers.metaServerPid(0)));
        for (int i = 0; i < REPLICAS; i++) {
            pids.add(servers.replicaServerPid(i));
        }
        return connect(layout, servers::close, pids, servers::requireAllRunning);
    }

    private static Cluster connect(
            OneboxLayout layout, Runnable stopServers, List<Long> pids, Readiness.AbortCheck<IOException> check)
            throws IOException {
        SluiceClient client = SluiceClient.connect(
                layout.metaServers(),
                ClientOptions.DEFAULTS.withTimeoutMs(TIMEOUT_MS).withAdminTimeoutMs(TIMEOUT_MS));
        Cluster cluster = new Cluster(layout, stopServers, pids, client);
        try {
            Readiness.await(client, REPLICAS, TIMEOUT_MS, check);
            // A new cluster starts with the oldest format, in which loads take other code paths.
            Optional<String> problem = Readiness.awaitNewestFormat(client, TIMEOUT_MS, check);
            if (problem.isPresent()) {
                throw new IOException("the cluster still writes format " + problem.get());
            }
            return cluster;
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    AdminClient admin() {
        return client.admin();
    }

    Epochs epochs() {
        return client.epochs();
    }

    HostPort metaServer() {
        return layout.metaServers().get(0);
    }

    List<HostPort> replicaServers() {
        return layout.replicaServers();
    }

    /** Only after {@link #startProcesses}. */
    long metaServerPid() {
        return pids.get(0);
    }

    /** Only after {@link #startProcesses}. */
    List<Long> replicaServerPids() {
        return pids.subList(1, pids.size());
    }

    Table table(String app) {
        return client.table(app);
    }

    /** Creates an app, waits until it is healthy, and returns its id. */
    int createApp(String app, int partitions) {
        return createApp(app, partitions, Map.of());
    }

    int createApp(String app, int partitions, Map<String, String> envs) {
        int id = admin().createApp(app, partitions, REPLICAS, envs, true);
        admin().awaitHealthy(app, TIMEOUT_MS);
        return id;
    }

    /** Returns a client that does not retry, so that rejections surface as failures. The caller must close it. */
    SluiceClient clientWithoutRetries() {
        int attemptMs = 10_000;
        int pauseMs = 2 * attemptMs;
        return SluiceClient.connect(
                layout.metaServers(),
                new ClientOptions(attemptMs, attemptMs, attemptMs, TIMEOUT_MS, pauseMs, pauseMs, false));
    }

    /** Returns the total bytes that the replica servers have read from block stores, according to their metrics. */
    long bytesFromStore() throws IOException {
        HttpClient http = HttpClient.newHttpClient();
        long bytes = 0;
        for (HostPort server : replicaServers()) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + server + "/metrics"))
                    .build();
            try {
                String metrics =
                        http.send(request, HttpResponse.BodyHandlers.ofString()).body();
                bytes += PrometheusTextParser.value(metrics, BYTES_FROM_STORE);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while fetching the metrics of " + server, e);
            }
        }
        return bytes;
    }

    /** Returns the cluster's disk usage in bytes, counting hard-linked files once. */
    long bytesOnDisk() throws IOException {
        return diskUse().bytes();
    }

    DiskUse diskUse() throws IOException {
        return DiskUse.of(layout.directory());
    }

    @Override
    public void close() throws IOException {
        client.close();
        stopServers.run();
        new LocalFileSystem().deleteTree(layout.directory());
    }
}
