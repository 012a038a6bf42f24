package dev.sluice.integration.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.testing.Effort;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** B.34, B.35: a restart does not depend on the machine that would win the election, and no reader sees a write that later vanishes. */
@ExtendWith(QuietServers.class)
@Tag("long")
final class RestartWithBadMachineTest {
    private static final long RECOVERY_MS_MAX = 20_000;
    private static final Gpid FIRST = new Gpid(Scenario.APP_ID, 0);
    private static final byte[] KEY = Workload.key(1_000);

    private boolean hasShownWrite;

    static Stream<Arguments> restarts() {
        long first = Long.getLong("sluice.seeds.first", 0);
        return Stream.of(LastingFault.FIREWALLED_PORT, LastingFault.SMALL_PACKETS_TO_PEERS, LastingFault.HUNG_DISK)
                .flatMap(fault -> LongStream.range(first, first + Effort.seeds(8, 160))
                        .mapToObj(seed -> Arguments.of(fault, seed)));
    }

    /** Eight consecutive seeds combine a longer log on the bad machine, a healthy server that is late, and the bad machine's death. */
    @ParameterizedTest
    @MethodSource("restarts")
    void theOtherTwoServeEverything(LastingFault fault, long seed) {
        ThreeMachines three = new ThreeMachines(seed);
        SimulatedNode bad = three.cluster.node(three.operator.primary());
        SimulatedNode late = three.others(bad).get(0);
        if ((seed & 1) != 0) {
            logOnlyOnPrimary(three);
        }
        three.stopAll();
        three.cluster.network().heal();
        var _ = fault.begin(three, bad, late);
        three.startAll();
        if ((seed & 2) != 0) {
            late.kill();
            read(three, three.chance.between(1_000, 30_000));
            late.start();
        }
        if ((seed & 4) != 0) {
            read(three, three.chance.between(500, 8_000));
            bad.kill();
        }

        requireRecovery(three);
    }

    @Test
    void aHeartbeatJustAfterTheStartOfAHungWriteWinsNoElection() {
        theOtherTwoServeEverything(LastingFault.HUNG_DISK, 940_424_553);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWinnerWhoseDiskHangsIsReplaced(boolean blocksLoops) {
        ThreeMachines three = new ThreeMachines(1);
        three.stopAll();
        three.startAll();
        three.scenario.await("the winner", () -> three.findServing(FIRST).isPresent());
        assertThat(three.operator.firstPartition().secondaries()).isEmpty();
        SimulatedNode winner = three.cluster.node(three.operator.primary());

        winner.machine().speed().hang(blocksLoops);

        three.scenario.await("a successor", () -> !three.operator.primary().equals(winner.address()));
        assertThat(PrimaryIsolation.servingPrimary(winner, FIRST)).isNull();
        requireRecovery(three);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void serversThatRestartBesideABadSurvivorReplaceIt(boolean dies) {
        ThreeMachines three = new ThreeMachines(2);
        SimulatedNode bad = three.cluster.node(three.operator.primary());
        three.others(bad).forEach(SimulatedNode::losePower);
        var _ = LastingFault.FIREWALLED_PORT.begin(three, bad, bad);
        three.others(bad).forEach(three.scenario::start);
        if (dies) {
            three.scenario.run(500);
            bad.kill();
        }

        requireRecovery(three);
    }

    @Test
    void aWinnerThatIsBlockedBeforeItTakesOverIsReplaced() {
        ThreeMachines three = new ThreeMachines(1);
        SimulatedNode bad = three.cluster.node(three.operator.primary());
        three.stopAll();
        three.cluster.metas().forEach(SimulatedMeta::start);
        three.scenario.start(bad);
        three.scenario.run(500);

        bad.machine().speed().hang(true);
        three.others(bad).forEach(SimulatedNode::start);

        requireRecovery(three);
    }

    @ParameterizedTest
    @CsvSource({"3, false", "1, true", "2, true", "3, true", "4, true"})
    void aSecondRestartDoesNotDependOnTheFirstWinner(long seed, boolean arriveTogether) {
        ThreeMachines three = new ThreeMachines(seed);
        SimulatedNode bad = three.cluster.node(three.operator.primary());
        three.stopAll();
        var _ = LastingFault.FIREWALLED_PORT.begin(three, bad, bad);
        three.cluster.nodes().forEach(SimulatedNode::start);
        three.cluster.metas().forEach(SimulatedMeta::start);
        three.scenario.await("the winner", () -> three.findServing(FIRST).isPresent());
        three.scenario.run(200);
        three.stopAll();

        three.cluster.metas().forEach(SimulatedMeta::start);
        if (arriveTogether) {
            bad.start();
        } else {
            three.scenario.start(bad);
        }
        three.others(bad).forEach(SimulatedNode::start);

        requireRecovery(three);
    }

    /** Without fsync, the longest log may have acknowledged writes that two others have lost. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHealthyMachineWithTheLongestLogWinsPromptly(boolean isThirdDead) {
        ThreeMachines three = new ThreeMachines(4);
        SimulatedNode third =
                three.others(three.cluster.node(three.operator.primary())).get(0);
        logOnlyOnPrimary(three);
        three.stopAll();
        three.cluster.network().heal();
        three.cluster.metas().forEach(SimulatedMeta::start);
        three.scenario.leader();
        three.cluster.nodes().stream()
                .filter(node -> node != third || !isThirdDead)
                .forEach(SimulatedNode::start);

        three.within(isThirdDead ? 8_000 : 3_000, "writes", three::acceptsWrites);
        assertThat(three.findServing(FIRST).orElseThrow().rows().get(KEY)).isNotNull();
    }

    private static void logOnlyOnPrimary(ThreeMachines three) {
        SimulatedNode primary = three.cluster.node(three.operator.primary());
        three.others(primary).forEach(other -> three.cluster.network().block(primary.address(), other.address()));
        three.findServing(FIRST)
                .orElseThrow()
                .write(List.of(new RowChange(KEY, StoredValue.of(StoredValue.NEVER, 0, KEY))), (decree, error) -> {});
        three.scenario.run(50);
    }

    private void read(ThreeMachines three, long ms) {
        for (long left = ms; left > 0; left -= 20) {
            three.scenario.run(20);
            read(three);
        }
    }

    private void read(ThreeMachines three) {
        three.findServing(FIRST).ifPresent(primary -> {
            boolean hasWrite = primary.rows().get(KEY) != null;
            assertThat(hasShownWrite && !hasWrite).as("a write has vanished").isFalse();
            hasShownWrite = hasWrite;
        });
    }

    private void requireRecovery(ThreeMachines three) {
        three.within(RECOVERY_MS_MAX, "writes", () -> {
            read(three);
            return three.acceptsWrites();
        });
        read(three);
        three.requireProgress();
    }
}
