package dev.sluice.integration.simulation;

import static dev.sluice.integration.simulation.EpochScenario.ABSENT;
import static dev.sluice.integration.simulation.EpochScenario.PARTITIONS;
import static dev.sluice.integration.simulation.EpochScenario.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.replica.driver.Replica;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that reads with {@code replica.read_epoch=committed} are served and never see a partial load. Reads are not retried. */
@ExtendWith(QuietServers.class)
final class CommittedReadsTest {
    private static final String ENV = "replica.read_epoch";
    private static final Map<String, String> COMMITTED = Map.of(ENV, "committed");

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsContinueWhileTheEnvIsSet(boolean hasOlderEpoch) {
        EpochScenario app = new EpochScenario(1, 3, Map.of());
        long older = hasOlderEpoch ? app.mark() : 0;
        app.putAll("before");

        app.setEnv(ENV, "committed");

        for (int round = 0; round < 50; round++) {
            assertThat(app.readAll()).containsOnly("before");
        }
        app.await("an epoch", () -> app.epochs().getCommitted() > older);
        app.run(1_000);
        app.putAll("after");
        assertThat(app.readAll()).containsOnly("before");
        assertThat(app.readEverywhere(app.epochs().getCommitted())).containsOnly("before");
        app.mark();
        app.run(100);
        assertThat(app.readAll()).containsOnly("after");
    }

    @Test
    void readsContinueWhenTheEnvIsSetWhileAPartitionIsDown() {
        EpochScenario app = new EpochScenario(2, 1, Map.of());
        app.putAll("before");
        List<Integer> healthy = killServerOf(app, 0);

        app.setEnv(ENV, "committed");

        for (int round = 0; round < 50; round++) {
            assertThat(healthy).map(app::read).containsOnly("before");
            app.run(round);
        }
    }

    @Test
    void anAppThatIsCreatedOrRecalledWithTheEnvIsReadAtOnce() {
        EpochScenario app = new EpochScenario(3, 3, COMMITTED);
        assertThat(app.readAll()).containsOnly(ABSENT);
        app.putAll("before");
        app.mark();

        app.drop();
        app.cluster.nodes().forEach(app::restart);
        app.recall();

        assertThat(app.readAll()).containsOnly("before");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void healthyPartitionsStayReadableWhenOneIsDownAndAnotherServerRestarts(boolean metasRestartToo) {
        EpochScenario app = new EpochScenario(4, 1, COMMITTED);
        app.putAll("committed");
        app.mark();
        app.run(1_000);
        SimulatedNode down = app.primary(0);
        List<Integer> healthy = killServerOf(app, 0);
        healthy.forEach(partition -> app.put(partition, "newer"));
        if (metasRestartToo) {
            app.restartMetas();
        }

        int restarted = healthy.get(0);
        app.restart(app.primary(restarted));
        app.awaitHealthy(restarted);

        assertThat(app.read(restarted)).isEqualTo("newer");
        app.put(restarted, "newest");
        app.run(35_000);
        assertThat(healthy).map(app::read).containsExactly("newer", "committed", "committed");
        app.restart(down);
        app.await("the next epoch", () -> app.readAll().equals(List.of("committed", "newest", "newer", "newer")));
    }

    /** The restarted server has the load's rows and has lost its pre-load snapshot. */
    @Test
    void noPartitionServesALoadThatAnotherOneLacks() {
        EpochScenario app = new EpochScenario(5, 1, COMMITTED);
        app.putAll("before");
        app.mark();
        SimulatedNode down = app.primary(0);
        app.startLoad(LoadMode.MERGE);
        app.await(
                "the publish",
                () -> app.cluster.state().loads().byApp().values().stream()
                        .anyMatch(load -> load.phase().isPublished()));
        List<Integer> healthy = killServerOf(app, 0);
        int restarted = healthy.get(0);
        Replica replica = Objects.requireNonNull(app.primary(restarted).find(EpochScenario.gpid(restarted)));
        assertThat(replica.engine().status().publishedLoadId()).isPositive();

        app.restart(app.primary(restarted));
        app.awaitHealthy(restarted);
        app.run(1_000);

        assertThat(healthy).map(app::read).containsExactly(REFUSED, "before", "before");
        app.restart(down);
        app.awaitEndOfLoad();
        assertThat(app.readAll()).doesNotContain(REFUSED, ABSENT, "before");
    }

    /** Returns the partitions on other servers, once the meta leader has noticed. */
    private static List<Integer> killServerOf(EpochScenario app, int partition) {
        SimulatedNode node = app.primary(partition);
        List<Integer> others = IntStream.range(0, PARTITIONS)
                .filter(index -> !app.primary(index).equals(node))
                .boxed()
                .toList();
        node.kill();
        app.run(3_000);
        return others;
    }
}
