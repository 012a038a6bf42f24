package dev.sluice.meta.guardian;

import static dev.sluice.meta.guardian.Clusters.NOW_MS;
import static dev.sluice.meta.guardian.Clusters.P;
import static dev.sluice.meta.guardian.Clusters.n;
import static dev.sluice.meta.guardian.Notation.digits;
import static dev.sluice.meta.guardian.Notation.history;
import static dev.sluice.meta.guardian.Notation.nodes;
import static dev.sluice.meta.guardian.Notation.outcome;
import static dev.sluice.meta.guardian.Notation.servers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.MetaState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may become primary, join or leave. See {@link Notation}, and {@link #decide} for the pending changes and the results. */
final class MembershipRulesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123         | dead, failed log=9, ok    | 3
            123 123     | dead, stale failed        | same
            123 123     | stale failed, ok, ok      | same
            123 suspend | dead, ok, ok              | same
            123 suspend | ok, dead, dead            | same
            1           | silent failed wantsBallot | same
            1           | dead wantsBallot          | same
            # A clean stop fails over at once, unless that leaves a single disk.
            123 | left, ok, ok     | 23
            123 | ok, ok, left     | 12
            123 | left, left, ok   | same
            123 | ok, left, left   | same
            123 | left, failed, ok | same
            # Only the primary can have a secondary removed.
            123 | inactive misses=2, ok, ok | same
            123 | silent misses=2, ok, ok   | same
            """)
    void aPartitionIsLeftOnlyToMembersThatCanServeIt(String history, String servers, String expected) {
        assertThat(decide(history, servers, "none")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            12         | caughtUp=3, ok, ok         | learner=3  | 123
            1          | caughtUp=3, ok, ok         | learner=23 | 13, 2 learns
            12         | ok, ok, ok                 | learner=3  | 3 learns
            12         | caughtUp=3, ok, ok         | readded=3  | 3 learns
            12         | caughtUp=3, ok, ok         | none       | 3 learns
            12 12      | stale caughtUp=3, ok, ok   | learner=3  | 3 learns
            12         | caughtUp=3, ok, silent     | learner=3  | 3 learns
            12         | caughtUp=3, ok, arriving   | learner=3  | same
            12         | caughtUp=3, ok, left       | learner=3  | same
            12         | caughtUp=3, ok, recovering | learner=3  | same
            12 drain=3 | caughtUp=3, ok, ok         | learner=3  | same
            12         | caughtUp=2, ok             | learner=2  | same
            123        | caughtUp=4, ok, ok, ok     | learner=4  | same
            12         | misses=3, ok, ok           | learner=3  | same
            12         | misses=3, dead, ok         | learner=3  | 1
            # Without a primary, a learner stops, so that its report is final.
            1 | dead caughtUp=2, ok   | learner=2 | same
            1 | dead failed, ok       | learner=2 | same
            1 | silent caughtUp=2, ok | learner=2 | 2 learns
            1 | failed, ok            | none      | 2 learns
            # The best copy learns.
            12 | ok, ok, log=3, log=4  | none | 4 learns
            12 | ok, ok, failed, empty | none | 4 learns
            12 | ok, ok, empty, failed | none | 3 learns
            12 | ok, ok, failed        | none | 3 learns
            """)
    void aLearnerJoinsOnlyOnACurrentReportOfItsPrimary(
            String history, String servers, String pending, String expected) {
        assertThat(decide(history, servers, pending)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123  | ok, ok, hung            | none | 12
            123  | ok, ok, unreachable     | none | 12
            123  | ok, ok, overdue         | none | 12
            123  | ok, ok, evicted, empty  | none | 4 learns
            1234 | ok, ok, evicted, ok     | none | 124
            1234 | ok, silent, evicted, ok | none | same
            # Enough members must stay.
            12  | ok, overdue          | minimum=1 | same
            123 | ok, ok, overdue      | minimum=3 | same
            123 | ok, overdue, overdue | none      | same
            123 | ok, silent, overdue  | none      | same
            123 | ok, failed, overdue  | none      | 13
            123 | ok, ok, overdue      | guarded   | same
            123 | ok, ok, hung         | guarded   | 12
            1   | ok, evicted, hung    | none      | 2 learns
            # A member is not blamed for a common stall, or for its primary.
            12  | misses=2 hung stall=8, hung stall=8 | none      | same
            123 | hung, hung, hung, empty             | none      | same
            12  | hung, silent, empty, empty          | learner=3 | 3 learns
            123 | misses=3 stall=3, ok, stall=8       | none      | same
            123 | misses=3 stall=2, ok, stall=8       | none      | 12
            123 | misses=3 stall=2, ok, ok            | none      | 12
            123 | misses=23 isolated, ok, ok          | none      | same
            123 | misses=23 unreachable, ok, ok       | none      | handover
            123 | misses=23 hung, ok, hung            | none      | 12
            123 | misses=3 evicted, ok, ok            | none      | 12
            """)
    void aSickSecondaryLeavesOnlyIfThatHelps(String history, String servers, String pending, String expected) {
        assertThat(decide(history, servers, pending)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            evicted, ok, ok                        | none    | handover
            evicted, ok, ok                        | asked=7 | handover
            evicted handedOver=6, ok, ok           | asked=7 | handover
            evicted handedOver=7 stale, ok, ok     | asked=7 | handover
            evicted handedOver=7, ok, ok           | asked=7 | 213
            evicted handedOver=7, recovering, ok   | asked=7 | 312
            evicted, recovering, recovering        | none    | same
            evicted, ok, silent                    | none    | same
            hung handedOver=7, ok, ok              | asked=7 | 23
            hung handedOver=7, silent, ok          | asked=7 | 32
            hung handedOver=7, evicted, recovering | asked=7 | 32
            hung handedOver=7 stall=8, stall=3, ok | asked=7 | 32
            # A learner joins before or after the handover, never during it.
            evicted caughtUp=4, recovering, recovering, ok | learner=4         | 1234
            evicted caughtUp=4, ok, ok, ok                 | learner=4         | 4 learns, handover
            evicted caughtUp=4 handedOver=7, ok, ok, ok    | learner=4 asked=7 | 213, 4 learns
            """)
    void aSickPrimaryIsReplacedOnlyAfterItHasStoppedServing(String servers, String pending, String expected) {
        assertThat(decide("123 123", servers, pending)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ok, ok, ok                     | primary=2              | handover
            handedOver=6, ok, ok           | primary=2 asked=7      | handover
            handedOver=7 stale, ok, ok     | primary=2 asked=7      | handover
            handedOver=7, ok, ok           | primary=2 asked=7      | 213
            handedOver=7, ok, ok           | primary=2 asked=7 late | move failed
            handedOver=7, silent, ok       | primary=2 asked=7      | move failed
            handedOver=7, recovering, ok   | primary=2 asked=7      | move failed
            handedOver=7, stale failed, ok | primary=2 asked=7      | move failed
            handedOver=7, ok, ok, ok       | primary=4 asked=7      | move failed
            ok, ok, ok                     | primary=1              | move done
            """)
    void aPrimaryMovesOnlyToAHealthyMemberAfterItHasStoppedServing(String servers, String pending, String expected) {
        assertThat(decide("123 123", servers, pending)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123  | ok, ok, ok, empty      | add=4 remove=3           | 4 learns
            123  | caughtUp=4, ok, ok, ok | add=4 remove=3 learner=4 | 1234
            1234 | ok, ok, ok, ok         | add=4 remove=3           | 124
            124  | ok, ok, ok, ok         | add=4 remove=3           | move done
            # The target is unfit.
            123         | ok, ok, ok, silent     | add=4 remove=3 | move failed
            123         | ok, ok, ok, recovering | add=4 remove=3 | move failed
            123 drain=4 | ok, ok, ok, ok         | add=4 remove=3 | move failed
            123         | misses=4, ok, ok, ok   | add=4 remove=3 | same
            # The old member may still be needed.
            123 1234 | ok, ok, ok, stale learner | add=4 remove=3         | same
            123 1234 | ok, ok, ok, stale failed  | add=4 remove=3         | same
            123 1234 | stale, ok, ok, ok         | add=4 remove=3         | same
            1234     | ok, silent, ok, ok        | add=4 remove=3         | same
            1234     | ok, ok, ok, ok            | add=4 remove=3 guarded | same
            134      | ok, dead, ok, ok          | add=4 remove=3         | move done
            # Plain removals, and surplus members
            123          | ok, ok, ok, ok     | remove=4  | move done
            1234         | ok, failed, ok, ok | none      | 134
            123          | ok, ok, ok         | remove=3  | 12
            123          | ok, ok, ok         | remove=1  | move failed
            123 drop     | ok, ok, ok         | remove=3  | move failed
            1234         | ok, silent, ok, ok | none      | 134
            1234         | ok, dead, ok, ok   | none      | 134
            1234         | ok, ok, ok, ok     | guarded   | same
            1234         | ok, ok, ok, ok     | add=4     | 124
            1234         | ok, ok, ok, ok     | primary=4 | 124
            1234 drain=1 | ok, ok, ok, ok     | none      | same
            """)
    void aHealthyMemberLeavesOnlyOnceTheOthersSuffice(String history, String servers, String pending, String expected) {
        assertThat(decide(history, servers, pending)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123         | ok, wantsBallot, ok        | 123
            123         | ok, ok, ok, wantsBallot    | same
            123 123     | ok, stale wantsBallot, ok  | same
            123         | ok, failed wantsBallot, ok | same
            123         | failed, wantsBallot, ok    | same
            123         | silent, wantsBallot, ok    | same
            123 suspend | ok, wantsBallot, ok        | same
            123 drop    | ok, wantsBallot, ok        | same
            """)
    void aRenewedBallotHidesNoFailureAndEndsNoElection(String history, String servers, String expected) {
        MetaState state = history(history);

        assertThat(outcome(state, BallotRenewal.plan(state, List.of(P), servers(state, servers))))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # The successor is the healthiest member.
            123 123 | evicted handedOver=7, stale failed, ok | asked=7 | 31
            123 123 | hung handedOver=7, stale failed, ok    | asked=7 | 3
            12 12   | hung, stale failed                     | none    | same
            123     | hung handedOver=7, recovering, ok      | asked=7 | 32
            123     | dead, hung log=9, evicted              | none    | 32
            123     | dead, evicted log=9, ok                | none    | 32
            123     | dead, hung, silent                     | none    | 2
            # A bad link costs no member that is needed.
            12  | unreachable handedOver=7, ok              | asked=7           | 21
            123 | unreachable handedOver=7, ok, ok          | asked=7           | 23
            123 | unreachable handedOver=7, ok, ok          | asked=7 minimum=3 | 213
            123 | unreachable handedOver=7, ok, unreachable | asked=7           | 213
            123 | hung handedOver=7, ok, unreachable        | asked=7           | 23
            # A cut link costs such a member only if writes are blocked anyway.
            12  | unreachable cut=2 handedOver=7, cut=1     | asked=7           | 2
            12  | unreachable misses=2 handedOver=7, cut=1  | asked=7           | 2
            12  | unreachable, cut=1                        | none              | same
            123 | unreachable cut=2 handedOver=7, cut=1, ok | asked=7 minimum=3 | 312
            123 | evicted, cut=3, cut=2                     | none              | same
            1   | cut=2, unreachable                        | none              | same
            # The second suspect, and the end of a link that the partition does not use, wait for their replacements.
            123  | ok, ok, secondUnreachable        | none | same
            123  | cut=3, ok, secondUnreachable     | none | 12
            1234 | ok, ok, secondUnreachable, ok    | none | 124
            123  | ok, ok, unreachable blamedFor=4  | none | same
            123  | ok, ok, unreachable blamedFor=2  | none | 12
            123  | ok, ok, unreachable blamedFor=45 | none | 12
            123  | ok, ok, overdue blamedFor=4      | none | 12
            # A failed member does not count as one that stays.
            123 123            | ok, stale failed, overdue | none | same
            123 123            | left, stale failed, ok    | none | same
            123 123 replicas=2 | ok, stale failed, ok      | none | same
            1234 1234          | ok, stale failed, ok, ok | add=4 remove=3 minimum=3 | same
            # A bad link is better than a hung disk.
            12 | hung stall=9 handedOver=7, unreachable | asked=7 | 2
            123 | dead, hung log=9, unreachable | none | 32
            # A move chooses no primary that cannot reach a member.
            123 | ok, cut=3, cut=2 | primary=2 | move failed
            # A server with bad links learns only as the last resort.
            1 | ok, unreachable | minimum=1 | same
            1 replicas=2 | ok, unreachable log=9, ok | none | 3 learns
            # A bar keeps out no server that is needed.
            1   | ok, unreachable                 | none | 2 learns
            12  | ok, unreachable, recovering     | none | 3 learns
            12  | ok, unreachable, evicted        | none | same
            12  | ok, evicted, unreachable        | none | same
            123 | ok, ok, evicted, recovering     | none | same
            """)
    void aSuspicionLeavesNoPartitionWorseOff(String history, String servers, String pending, String expected) {
        assertThat(decide(history, servers, pending)).isEqualTo(expected);
    }

    /** Returns the guardian's decisions: the new members, the learners, a request for a handover, and the end of a move. */
    private static String decide(String history, String servers, String pending) {
        Map<HostPort, Long> signatures = new TreeMap<>();
        Map<String, HostPort> move = new HashMap<>();
        Map<Gpid, Long> asked = new HashMap<>();
        RemovalGuard guard = RemovalGuard.NONE;
        long untilMs = NOW_MS + 1;
        int minimum = 2;
        for (Notation.Word word : Notation.Word.parse(pending)) {
            switch (word.name()) {
                case "none" -> {}
                case "learner" -> nodes(word.value()).forEach(node -> signatures.put(node, 0L));
                case "readded" -> signatures.put(n(word.number()), 1L);
                case "add", "primary", "remove" -> move.put(word.name(), n(word.number()));
                case "late" -> untilMs = NOW_MS;
                case "asked" -> asked.put(P, (long) word.number());
                case "guarded" -> guard = (state, partition, leaving) -> Optional.of("has the only copy of an epoch");
                case "minimum" -> minimum = word.number();
                default -> throw new IllegalArgumentException("unknown word: " + word);
            }
        }
        Map<Gpid, Move> moves = move.isEmpty()
                ? Map.of()
                : Map.of(P, new Move(move.get("add"), move.get("primary"), move.get("remove"), untilMs));
        MetaState state = history(history);
        ClusterView view = servers(state, servers);
        PendingChanges changes = new PendingChanges(Map.of(P, signatures), moves, asked);
        GuardianPlan plan =
                new Guardian(0, LearnerAdmission.ANY, guard, minimum).plan(state, List.of(P), view, changes);
        assertThat(plan.configurations()).allMatch(new MembershipGate(state, view, changes, minimum)::allows);
        return describe(plan);
    }

    private static String describe(GuardianPlan plan) {
        List<String> decisions = new ArrayList<>();
        plan.configurations().forEach(next -> decisions.add(digits(next.members())));
        plan.learners().values().forEach(learners -> decisions.add(digits(learners) + " learns"));
        plan.handingOver().forEach(gpid -> decisions.add("handover"));
        plan.movesEnded().values().forEach(why -> decisions.add(why.isEmpty() ? "move done" : "move failed"));
        return decisions.isEmpty() ? "same" : String.join(", ", decisions);
    }
}
