package dev.sluice.meta.guardian;

import dev.sluice.common.HostPort;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.Partition;
import java.util.Collections;

/** The next step of a move, for a partition whose primary is live. */
record MoveStep(Kind kind, String why) {
    /** The action to take. */
    enum Kind {
        /** The node being added catches up as a learner. */
        LEARN,
        /** The primary is asked to stop serving and has not confirmed yet. */
        HAND_OVER,
        /** The primary has confirmed the handover, so the new primary takes over. */
        SWITCH,
        /** The outgoing member stays until the others are known to be alive. */
        WAIT,
        /** The outgoing member is removed. */
        LEAVE,
        DONE,
        /** The move can no longer be completed. */
        FAILED
    }

    /** @param full the partition's target replica count */
    static MoveStep of(Move move, Partition partition, MembershipGate gate, int full) {
        ClusterView view = gate.view();
        Configuration now = partition.configuration();
        if (view.wallMs() >= move.untilMs()) {
            return failed("timed out");
        }
        HostPort add = move.add();
        if (add != null && !now.hasMember(add)) {
            if (gate.state().isDraining(add)) {
                return failed(add + " is draining");
            }
            if (view.health(add).isBarred(partition.gpid())) {
                return failed(add + " is slow, hung or recovering");
            }
            return view.isLive(add) ? of(Kind.LEARN) : failed(add + " is not alive");
        }
        HostPort primary = move.primary();
        if (primary != null && !now.isPrimary(primary)) {
            Configuration next = now.ledBy(primary);
            if (!gate.allowsAfterHandover(next)
                    || view.health(primary).isBarred(partition.gpid())
                    || !Collections.disjoint(view.health(primary).links().cut(), next.secondaries())) {
                return failed(primary + " cannot become primary");
            }
            return of(gate.allows(next) ? Kind.SWITCH : Kind.HAND_OVER);
        }
        HostPort remove = move.remove();
        if (remove == null || !now.hasMember(remove)) {
            return of(Kind.DONE);
        }
        if (now.isPrimary(remove)) {
            return failed(remove + " is the primary");
        }
        if (add == null) {
            return of(Kind.LEAVE);
        }
        // If another member was lost meanwhile, the added node replaces it and no member is removed.
        if (now.members().size() <= full) {
            return of(Kind.DONE);
        }
        boolean othersAreLive = Topology.without(now.members(), remove).stream().allMatch(view::isLive);
        // A learner that is promoted during the publish of a load that it has not staged fails instead of joining.
        boolean hasJoined = view.findReplica(add, partition.gpid())
                .filter(replica -> replica.role() == ReplicaView.Role.LEARNER || replica.isFailed())
                .isEmpty();
        return of(view.findPrimaryReport(partition).isPresent() && hasJoined && othersAreLive ? Kind.LEAVE : Kind.WAIT);
    }

    private static MoveStep of(Kind kind) {
        return new MoveStep(kind, "");
    }

    private static MoveStep failed(String why) {
        return new MoveStep(Kind.FAILED, why);
    }
}
