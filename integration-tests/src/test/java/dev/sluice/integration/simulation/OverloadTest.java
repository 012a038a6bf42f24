package dev.sluice.integration.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.testing.Bottleneck;
import dev.sluice.meta.state.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** B.38: writers send more than the links can carry. The probes of each machine use 0.6 Mbit/s. */
@ExtendWith(QuietServers.class)
@Tag("long")
final class OverloadTest {
    private static final long SEED = Long.getLong("sluice.seeds.first", 0);
    private static final int QUEUE_MS = 100;
    private static final int PATIENT_MS = 300_000;

    @ParameterizedTest
    @CsvSource(textBlock = """
            # Mbit/s, partitions, values each, bytes, client timeout
            10, 32,   5,  100000, 300000
            10, 32,   5,  100000,   3000
            10,  3, 500,   10000,   3000
             4,  3,   3, 1000000, 300000
            """)
    void aBurstRemovesNobodyAndTakesTheTimeThatItsDataNeeds(
            int megabits, int partitions, int values, int bytes, int timeoutMs) {
        ThreeMachines three = new ThreeMachines(SEED, partitions);
        limitAll(three, megabits);
        List<?> before = configurations(three);
        Burst burst = new Burst(three, timeoutMs);

        burst.send(partitions(three), values, bytes);

        long neededMs = 2L * ((partitions + 2) / 3) * values * bytes / (125L * megabits);
        three.within(neededMs * 13 / 10, "end of the burst", burst::isAcknowledged);
        assertThat(configurations(three)).isEqualTo(before);
        assertThat(timeoutMs == PATIENT_MS ? burst.failures() : 0).isZero();
        burst.requireRows();
    }

    @Test
    void anotherPartitionDoesNotWaitForTheBacklog() {
        ThreeMachines three = new ThreeMachines(SEED, 6);
        List<Bottleneck> cards = limitAll(three, 8);
        new Burst(three, PATIENT_MS).send(partitions(three).subList(1, 6), 60, 50_000);
        three.scenario.run(1_000);
        Burst small = new Burst(three, 3_000);

        small.send(partitions(three).subList(0, 1), 1, 100);

        three.within(1_500, "small write", small::isAcknowledged);
        assertThat(cards).allMatch(card -> card.waitingBytes() < 1_500_000);
    }

    @Test
    void linksThatAllSlowDownDuringABurstRemoveNobody() {
        ThreeMachines three = new ThreeMachines(SEED);
        Burst burst = new Burst(three, PATIENT_MS);
        burst.send(partitions(three), 20, 100_000);
        three.within(500, "end of the burst", burst::isAcknowledged);
        List<?> before = configurations(three);

        limitAll(three, 4);
        burst.send(partitions(three), 20, 100_000);

        three.within(8_000 * 13 / 10, "end of the burst", burst::isAcknowledged);
        assertThat(configurations(three)).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"2, false, true", "2, true, true", "8, false, false", "8, true, false"})
    void aSecondaryLeavesOnlyIfItsLinkIsMuchSlowerThanTheOthers(int megabits, boolean isAtomic, boolean leaves) {
        ThreeMachines three = new ThreeMachines(SEED);
        limitAll(three, 20);
        Partition partition = partitions(three).get(0);
        HostPort slow = partition.secondaries().get(0);
        three.cluster
                .network()
                .limit(
                        Objects.requireNonNull(partition.primary()),
                        slow,
                        new Bottleneck(three.cluster.world().time(), megabits, QUEUE_MS));
        Burst burst = new Burst(three, PATIENT_MS);

        burst.setAtomic(isAtomic);
        burst.send(List.of(partition), 40, 200_000);

        three.within(11_000, "end of the burst", burst::isAcknowledged);
        assertThat(partitions(three).get(0).secondaries())
                .hasSize(leaves ? 1 : 2)
                .contains(partition.secondaries().get(1));
        three.within(90_000, "return", () -> three.cluster.faults().isEmpty());
    }

    @Test
    void aLinkThatIsCutDuringABurstIsFoundAsFastAsEver() {
        ThreeMachines three = new ThreeMachines(SEED);
        limitAll(three, 4);
        Partition partition = partitions(three).get(0);
        new Burst(three, PATIENT_MS).send(List.of(partition), 100, 50_000);
        three.scenario.run(3_000);

        three.cluster
                .network()
                .block(
                        Objects.requireNonNull(partition.primary()),
                        partition.secondaries().get(0));

        three.within(
                4_500,
                "removal",
                () -> partitions(three)
                        .get(0)
                        .secondaries()
                        .equals(partition.secondaries().subList(1, 2)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void serversThatRestartDuringABurstReturn(int servers) {
        ThreeMachines three = new ThreeMachines(SEED, 12);
        List<Bottleneck> cards = limitAll(three, 4);
        Burst burst = new Burst(three, PATIENT_MS);
        burst.send(partitions(three), 4, 200_000);
        three.scenario.run(1_000);

        for (int machine = 1; machine <= servers; machine++) {
            three.machine(machine).kill();
            three.machine(machine).start();
        }

        // At worst, one machine has all primaries now, and needs 39 s for two copies of 9.6 MB. The failover repeats
        // some writes.
        three.within(
                2 * 39_000,
                "recovery",
                () -> burst.isAcknowledged() && three.cluster.faults().isEmpty());
        assertThat(cards).allMatch(card -> card.totalBytes() < 2 * 2 * 9_600_000);
        burst.requireRows();
    }

    /** Limits what each machine sends to the others. */
    private static List<Bottleneck> limitAll(ThreeMachines three, int megabits) {
        List<Bottleneck> cards = new ArrayList<>();
        for (SimulatedNode node : three.cluster.nodes()) {
            Bottleneck card = new Bottleneck(three.cluster.world().time(), megabits, QUEUE_MS);
            cards.add(card);
            three.between(node, three.others(node), (from, to) -> {
                if (from.equals(node.address())
                        || from.equals(three.metaOf(node).address())) {
                    three.cluster.network().limit(from, to, card);
                }
            });
        }
        return cards;
    }

    private static List<Partition> partitions(ThreeMachines three) {
        return List.copyOf(three.cluster.state().partitionsOf(Scenario.APP_ID));
    }

    private static List<?> configurations(ThreeMachines three) {
        return partitions(three).stream().map(Partition::configuration).toList();
    }
}
