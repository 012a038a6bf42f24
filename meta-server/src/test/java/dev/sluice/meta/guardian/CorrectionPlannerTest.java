package dev.sluice.meta.guardian;

import static dev.sluice.meta.guardian.Clusters.NOW_MS;
import static dev.sluice.meta.guardian.Clusters.P;
import static dev.sluice.meta.guardian.Clusters.n;
import static dev.sluice.meta.guardian.Notation.digits;
import static dev.sluice.meta.guardian.Notation.history;
import static dev.sluice.meta.guardian.Notation.nodes;
import static dev.sluice.meta.guardian.Notation.servers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The moves that drain servers and spread partitions over racks. See {@link Notation}. */
final class CorrectionPlannerTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123 drain=3         | ok, ok, ok, empty                | 124 COPY_SECONDARY
            123 drain=1         | ok, ok, ok, empty                | 234 COPY_PRIMARY
            1234 drain=1        | ok, ok, ok, ok                   | 234 COPY_PRIMARY
            123                 | rack=a, rack=a, rack=b, rack=c   | 134 COPY_SECONDARY
            123                 | rack=a, rack=a, rack=b, rack=b   | none
            123 drain=3         | ok, ok, ok, failed, empty        | 125 COPY_SECONDARY
            123 drain=3         | ok, ok, ok, empty, failed        | 124 COPY_SECONDARY
            123 drain=3         | ok, ok, ok, failed               | 124 COPY_SECONDARY
            123 drain=3         | ok, ok, ok, empty, silent        | 124 COPY_SECONDARY
            123 drain=3         | ok, ok, ok, empty, silent unseen | none
            123 drain=3         | ok, failed, ok, empty            | none
            123 drain=3         | ok, silent, ok, empty            | none
            13 drain=3          | ok, ok, ok, empty                | none
            123 drain=3 suspend | ok, ok, ok, empty                | none
            """)
    void onlyAHealthyPartitionMoves(String history, String servers, String expected) {
        MetaState state = history(history);

        Move move = plan(state, servers, Map.of()).get(P);

        assertThat(
                        move == null
                                ? "none"
                                : digits(move.appliedTo(state.requirePartition(P)
                                                        .configuration())
                                                .members()) + " " + move.kind())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123 drain=3  | ok, ok, ok, empty         | false
            123          | ok, ok, ok, empty         | true
            123          | rack=a, ok, rack=a, empty | false
            123 drain=3  | ok, ok, ok, full          | true
            1234 drain=3 | ok, ok, ok, full          | false
            123 drain=3  | ok, ok, ok, slots=0 empty | true
            123 drain=3  | ok, ok, ok, slots=0       | false
            123 drain=3  | ok, ok, ok, failed, empty | true
            123 drain=3  | ok, ok, ok, failed        | false
            """)
    void aMoveIsGivenUpIfItIsNeedlessOrItsTargetIsUnfit(String history, String servers, boolean isAborted) {
        MetaState state = history(history);
        Move move = Move.replica(n(3), n(4), state.requirePartition(P).configuration(), NOW_MS);

        assertThat(planner(state, servers, Map.of(P, move))
                        .findReasonToAbort(P, move)
                        .isPresent())
                .isEqualTo(isAborted);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # One sender
            13 | 13 | ok, ok, ok, ok, ok | 5
            # One receiver
            123 | 213 | ok, ok, ok, ok      | 5
            123 | 213 | ok, ok, ok, slots=2 | 2
            # Two of each
            123 | 213 | ok, ok, ok, ok, ok | 10
            """)
    void aServerSendsAndReceivesAtMostFiveCopies(String even, String odd, String servers, int copies) {
        MetaState state = drainingN3(12, even, odd);

        Map<Gpid, Move> moves = plan(state, servers, Map.of());

        assertThat(moves).hasSize(copies);
        assertThat(plan(state, servers, moves)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDrainSpreadsReplicasAndPrimariesEvenly(boolean inSeveralPlans) {
        MetaState state = drainingN3(4, "312", "312");
        Map<Gpid, Move> moves = new HashMap<>();

        for (Partition next : state.partitions()) {
            moves.putAll(planner(state, "ok, ok, ok, ok, ok", moves)
                    .plan(gpid -> inSeveralPlans && !gpid.equals(next.gpid()), gpid -> false));
        }

        assertThat(moves.values()).map(Move::add).containsExactlyInAnyOrderElementsOf(nodes("4455"));
        assertThat(moves.values()).map(Move::primary).containsExactlyInAnyOrderElementsOf(nodes("1245"));
    }

    private static MetaState drainingN3(int partitions, String even, String odd) {
        ModelCluster cluster = new ModelCluster(5);
        cluster.createApp(partitions, even.length());
        for (int i = 0; i < partitions; i++) {
            cluster.configure(new Gpid(1, i), nodes(i % 2 == 0 ? even : odd));
        }
        cluster.setDraining(n(3), true);
        return cluster.state();
    }

    private static Map<Gpid, Move> plan(MetaState state, String servers, Map<Gpid, Move> moves) {
        return planner(state, servers, moves).plan(gpid -> false, gpid -> false);
    }

    private static CorrectionPlanner planner(MetaState state, String servers, Map<Gpid, Move> moves) {
        return new CorrectionPlanner(state, servers(state, servers), moves, (gpid, node) -> false);
    }
}
