package dev.sluice.integration.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.testing.InMemoryBlockStore;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A replica server dies during a load. The cluster has no spare server, so that server or its replacement must get the rows. */
@ExtendWith(QuietServers.class)
@Tag("long")
final class KilledDuringLoadTest {
    /** S4.1 */
    @ParameterizedTest
    @EnumSource(names = {"DOWNLOADING", "DOWNLOADED", "INGESTING"})
    void aServerThatReturnsEmptyAtAnotherAddressGetsAllRows(RunState state) {
        Operator operator = onThreeServers();
        state.enter(operator, RunState.Kind.MERGE);
        operator.cluster.replace(operator.cluster.node(operator.primary()));
        state.release(operator);
        requireLoaded(operator);
    }

    /** S4.2 */
    @Test
    void aServerFindsItsStagedFilesAfterAPowerLoss() throws IOException {
        Operator operator = onThreeServers();
        FileSetLocation set = operator.writeSet();
        Operator.ok(operator.holdLoad(set, LoadMode.MERGE));
        operator.scenario.await("the download", () -> RunState.HELD.isReached(operator));
        long downloaded = downloadedBytes(operator, set);
        SimulatedNode node = operator.cluster.node(operator.secondary());

        node.losePower();
        operator.scenario.start(node);
        operator.scenario.await(
                "its return",
                () -> operator.cluster.faultOfPartitions().isEmpty() && RunState.HELD.isReached(operator));
        Operator.ok(operator.publish(Scenario.APP));

        requireLoaded(operator);
        assertThat(downloadedBytes(operator, set)).isPositive().isEqualTo(downloaded);
    }

    /** S4.6 */
    @Test
    void aPowerLossAtAnyDiskOperationLosesNothing() {
        Operator operator = onThreeServers();
        int step = 0;
        for (boolean hasDied = true; hasDied; step++) {
            SimulatedNode node = operator.cluster.node(operator.secondary());
            node.machine().killAfterOperations(step);
            Operator.ok(operator.startLoad(operator.writeSet(), LoadMode.MERGE));
            operator.scenario.await(
                    "a crash or the end",
                    () -> !node.machine().isAlive() || !operator.load().phase().isLoading());
            node.machine().repairDisk();
            hasDied = !node.machine().isAlive();
            if (hasDied) {
                node.losePower();
                operator.scenario.start(node);
            }
            requireLoaded(operator);
        }
        assertThat(step).isGreaterThan(30);
    }

    private static Operator onThreeServers() {
        Cluster cluster = new Cluster(Long.getLong("sluice.seeds.first", 0), false, BugInjection.NONE);
        cluster.reshape(Cluster.REPLICAS, Map.of());
        Scenario scenario = new Scenario(cluster, 1, Map.of());
        scenario.await("the newest format", () -> cluster.state().format() == FormatVersions.NEWEST);
        return new Operator(scenario);
    }

    private static long downloadedBytes(Operator operator, FileSetLocation set) throws IOException {
        InMemoryBlockStore store = operator.cluster.fileSets().store();
        String directory = set.directory() + "/0";
        return store.list(directory).stream()
                .filter(name -> name.endsWith(".sst"))
                .mapToLong(name -> store.bytesRead(directory + "/" + name))
                .sum();
    }

    private static void requireLoaded(Operator operator) {
        operator.awaitEndOfLoad();
        assertThat(operator.load().phase().status()).isEqualTo(BulkLoadStatus.BLS_SUCCEED);
        operator.scenario.requireEverywhere("row");
        operator.cluster.requireEngines();
    }
}
