package dev.sluice.integration.process;

import static dev.sluice.integration.process.ProcessCluster.APP;
import static dev.sluice.integration.process.ProcessCluster.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientException;
import dev.sluice.client.LoadSource;
import dev.sluice.client.LoadStatus;
import dev.sluice.common.HostPort;
import dev.sluice.testing.Effort;
import dev.sluice.wire.bulkload.BulkLoadControlType;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * B.2, B.9: halts the meta server, as kill -9 would, before and after each durable step of a load, at one point per load. After a restart
 * it recovers from the journal and the load succeeds.
 */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class HaltedLeaderTest {
    private static final Logger LOG = LoggerFactory.getLogger(HaltedLeaderTest.class);
    private static final int PARTITIONS = 2;
    private static final String FAULT_POINT = "meta.fault-point";
    private static final String BEFORE_MANIFESTS = "load.before-pin-manifests";

    /** The steps that a load takes automatically. */
    private static final List<String> BY_ITSELF =
            List.of("start", "pin-manifests", "note-staged", "publish", "decide-result", "end");
    /** The steps that need an operator to request a pause or a restart. */
    private static final List<String> OF_A_PAUSE = List.of("ask-pause", "pause", "restart");

    private static final String CLEAR = "clear";

    @TempDir
    private Path directory;

    @Test
    void leaderHaltedAtAnyLoadStepResumesFromTheJournal() throws Exception {
        // Rows are read while the meta server is down, so the lease must outlast its restart.
        Map<String, String> options = Map.of(
                "meta_server.allow_fault_points", "true",
                "meta_server.node_lease_ms", "60000",
                "meta_server.node_grace_ms", "61000");
        try (ProcessCluster cluster = ProcessCluster.start(directory, PARTITIONS, options, ProcessCluster.CLIENT)) {
            List<String> points = new ArrayList<>();
            for (List<String> steps : List.of(BY_ITSELF, OF_A_PAUSE, List.of(CLEAR))) {
                for (String step : steps) {
                    points.add("load.before-" + step);
                    points.add("load.after-" + step);
                }
            }
            assertThat(points).hasSameElementsAs(knownFaultPoints(cluster));
            int loads = 0;
            for (int point = 0; point < points.size(); point++) {
                if (Effort.includes(point, 5)) {
                    loadWithAHalt(cluster, loads++, points.get(point));
                }
            }
        }
    }

    private void loadWithAHalt(ProcessCluster cluster, int number, String point) throws Exception {
        String step = point.replaceFirst("load\\.(before|after)-", "");
        LoadSource source = cluster.buildFileSet("store-" + number, new UniqueLoadRows(number, 1));
        assertThat(findRow(cluster, number)).as("before the load").isEmpty();
        set(cluster, point, "halt");
        List<CompletableFuture<Void>> asked = new ArrayList<>();
        boolean pauses = OF_A_PAUSE.contains(step);
        if (pauses) {
            set(cluster, BEFORE_MANIFESTS, "hold"); // so that the pause arrives in time
        }
        if (BY_ITSELF.contains(step)) {
            asked.add(ask(() -> cluster.admin().startBulkLoad(source)));
        } else {
            cluster.admin().startBulkLoad(source);
        }
        if (pauses) {
            asked.add(ask(() -> cluster.admin().controlBulkLoad(APP, BulkLoadControlType.BLC_PAUSE)));
        }
        if (step.equals("restart")) {
            cluster.awaitStatus(status -> status.status() == BulkLoadStatus.BLS_PAUSED);
            asked.add(ask(() -> cluster.admin().controlBulkLoad(APP, BulkLoadControlType.BLC_RESTART)));
        }
        if (step.equals(CLEAR)) {
            cluster.awaitStatus(LoadStatus::isEnded);
            asked.add(ask(() -> cluster.admin().clearBulkLoad(APP))); // the client retries until answered
        }

        awaitHalted(cluster, point);
        assertThat(findRow(cluster, number).isPresent())
                .as("%s: the row is there while no leader is", point)
                .isEqualTo(Set.of("decide-result", "end", CLEAR).contains(step));
        cluster.processes().startMetaServer(0);

        awaitTheEnd(cluster, point, source);
        assertThat(findRow(cluster, number)).as(point).hasValue(UniqueLoadRows.VALUE);
        assertThat(cluster.awaitEqualReplicas().rows()).as(point).isEqualTo(number + 1L);
        cluster.awaitNothingStaged();
        asked.forEach(CompletableFuture::join);
    }

    private static Optional<byte[]> findRow(ProcessCluster cluster, int number) {
        return cluster.client()
                .table(APP)
                .get(UniqueLoadRows.key(number, 0), bytes(""))
                .join();
    }

    /** Repeats the requests that were not journaled before the halt, and waits for the load to end. */
    private static void awaitTheEnd(ProcessCluster cluster, String point, LoadSource source) {
        if (point.equals("load.before-start")) {
            assertThat(cluster.awaitStatus(status -> true).loading()).as(point).isFalse();
            cluster.admin().startBulkLoad(source);
        }
        await(point)
                .atMost(ProcessCluster.PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .ignoreException(ClientException.class)
                .until(() -> {
                    LoadStatus status = cluster.admin().queryBulkLoad(APP);
                    if (status.status() == BulkLoadStatus.BLS_PAUSED) {
                        cluster.admin().controlBulkLoad(APP, BulkLoadControlType.BLC_RESTART);
                    }
                    if (point.equals("load.before-clear") && status.status() == BulkLoadStatus.BLS_SUCCEED) {
                        cluster.admin().clearBulkLoad(APP);
                    }
                    return status.isEnded()
                            && status.status()
                                    == (point.endsWith(CLEAR)
                                            ? BulkLoadStatus.BLS_INVALID
                                            : BulkLoadStatus.BLS_SUCCEED);
                });
    }

    private static void awaitHalted(ProcessCluster cluster, String point) throws Exception {
        assertThat(cluster.processes().awaitMetaServerExit(0, ProcessCluster.PATIENCE))
                .as(point)
                .isEqualTo(137);
        Path log = cluster.layout().directory().resolve("meta-1.log");
        assertThat(Files.readString(log)).contains("Fault point " + point + " reached: halting the process");
    }

    /** Sends a request asynchronously. It may get no response, because it can make the leader halt. */
    private static CompletableFuture<Void> ask(Runnable question) {
        return CompletableFuture.runAsync(question, task -> new Thread(task).start())
                .exceptionally(failure -> {
                    LOG.info("No answer, or a refusal", failure);
                    return null;
                });
    }

    private static Set<String> knownFaultPoints(ProcessCluster cluster) {
        String answer =
                cluster.admin().remoteCommand(cluster.layout().metaServers().get(0), FAULT_POINT, List.of());
        return Pattern.compile("load\\.[a-z-]+")
                .matcher(answer)
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    private static void set(ProcessCluster cluster, String point, String action) {
        HostPort leader = cluster.layout().metaServers().get(0);
        cluster.command(leader, FAULT_POINT, point, action);
    }
}
