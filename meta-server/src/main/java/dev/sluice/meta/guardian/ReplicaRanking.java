package dev.sluice.meta.guardian;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Ranks nodes by their replica of one partition: by ballot, then by prepared decree. The best node compares greatest. */
final class ReplicaRanking {
    private ReplicaRanking() {}

    /** A total order that breaks ties by address. */
    static Comparator<HostPort> of(Gpid gpid, ClusterView view) {
        return byData(gpid, view)
                .thenComparing(Comparator.<HostPort>naturalOrder().reversed());
    }

    static Comparator<HostPort> byData(Gpid gpid, ClusterView view) {
        return Comparator.<HostPort, Ballot>comparing(node ->
                        view.findReplica(node, gpid).map(ReplicaView::ballot).orElse(Ballot.NONE))
                .thenComparingLong(node -> prepared(view.findReplica(node, gpid)));
    }

    /**
     * The node whose log is the most complete: by the ballot of its last mutation, then by decree. A log that is empty has no ballot, but
     * all that its replica has is committed, so it is compared by decree alone. Of equal logs, the first in the list wins.
     */
    static Optional<HostPort> mostComplete(List<HostPort> holders, Gpid gpid, ClusterView view) {
        Function<HostPort, Ballot> lastBallot = node -> view.findReplica(node, gpid)
                .map(ReplicaView::lastPreparedBallot)
                .orElse(Ballot.NONE);
        Comparator<HostPort> byDecree = Comparator.<HostPort>comparingLong(
                        node -> prepared(view.findReplica(node, gpid)))
                .thenComparing(lastBallot)
                .thenComparing(node -> -holders.indexOf(node));
        Optional<HostPort> bestWithBallot =
                holders.stream().max(Comparator.comparing(lastBallot).thenComparing(byDecree));
        Stream<HostPort> withoutBallot =
                holders.stream().filter(node -> lastBallot.apply(node).equals(Ballot.NONE));
        return Stream.concat(bestWithBallot.stream(), withoutBallot).max(byDecree);
    }

    private static long prepared(Optional<ReplicaView> replica) {
        return replica.map(ReplicaView::lastPreparedDecree).orElse(-1L);
    }
}
