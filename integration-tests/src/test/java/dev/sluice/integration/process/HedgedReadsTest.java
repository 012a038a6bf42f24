package dev.sluice.integration.process;

import static dev.sluice.integration.process.ProcessCluster.APP;
import static dev.sluice.integration.process.ProcessCluster.PATIENCE;
import static dev.sluice.integration.process.ProcessCluster.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.RowKey;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With hedged reads, no read fails while a primary is paused or killed, although the failover outlasts the timeout. */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class HedgedReadsTest {
    private static final int TIMEOUT_MS = 3_000;
    private static final List<RowKey> KEYS = IntStream.range(0, 20)
            .mapToObj(index -> new RowKey(bytes("key" + index), bytes("")))
            .toList();

    @Test
    void noReadFailsDuringAFailover(@TempDir Path directory) throws Exception {
        Map<String, String> options = Map.of("meta_server.node_grace_ms", Integer.toString(2 * TIMEOUT_MS));
        try (ProcessCluster cluster = ProcessCluster.start(directory, 3, options, ProcessCluster.CLIENT)) {
            Table table = cluster.client().table(APP);
            KEYS.forEach(key ->
                    table.put(key.hashKey(), key.sortKey(), bytes("value")).join());
            cluster.awaitEqualReplicas();
            Table plain = table.withTimeoutMs(TIMEOUT_MS);
            Table hedged = plain.withHedgedReads(20, 1);
            table.batchGet(KEYS).join();

            HostPort paused = primary(cluster).orElseThrow();
            long pid = cluster.processes()
                    .replicaServerPid(cluster.layout().replicaServers().indexOf(paused));
            ProcessCluster.signal("-STOP", pid);
            try {
                await().atMost(PATIENCE)
                        .ignoreExceptionsInstanceOf(IOException.class)
                        .until(() -> isStopped(pid));
                CompletableFuture<?> unhedged = plain.batchGet(KEYS);
                readUntilReplaced(cluster, hedged, paused);
                assertThat(unhedged).as("a read without hedging").failsWithin(PATIENCE);
            } finally {
                ProcessCluster.signal("-CONT", pid);
            }
            cluster.awaitHealthy();

            HostPort killed = primary(cluster).orElseThrow();
            cluster.processes()
                    .killReplicaServer(cluster.layout().replicaServers().indexOf(killed));
            readUntilReplaced(cluster, hedged, killed);
        }
    }

    /** Threads keep running for a moment after the signal was sent. */
    private static boolean isStopped(long pid) throws IOException {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads) {
                if (!Files.readString(thread.resolve("stat")).contains(") T ")) {
                    return false;
                }
            }
        }
        return true;
    }

    private static void readUntilReplaced(ProcessCluster cluster, Table table, HostPort failed) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(() -> {
            boolean isReplaced =
                    primary(cluster).filter(now -> !now.equals(failed)).isPresent();
            for (RowKey key : KEYS) {
                assertThat(table.get(key.hashKey(), key.sortKey()).join()).isPresent();
            }
            assertThat(table.batchGet(KEYS).join()).allMatch(Optional::isPresent);
            return isReplaced;
        });
    }

    private static Optional<HostPort> primary(ProcessCluster cluster) {
        return Wire.find(cluster.admin().queryConfig(APP).getPartitions().get(0).getPrimary());
    }
}
