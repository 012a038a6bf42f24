package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import java.util.Map;
import java.util.Optional;

/**
 * The leader's view of one replica server.
 *
 * @param incarnation the latest incarnation seen; 0 if this leader has seen none
 * @param replicas the replicas reported by that incarnation
 * @param hasLeft whether that incarnation has given up its lease, so that it serves nothing even while {@link NodeLiveness#SILENT}
 * @param rack the rack that it has announced to this leader, or else the journaled one; empty for none
 */
public record NodeView(
        NodeLiveness standing,
        long incarnation,
        Map<Gpid, ReplicaView> replicas,
        boolean hasLeft,
        String rack,
        NodeCapacity capacity,
        NodeHealth health) {
    /** Creates the view of a healthy node. */
    public NodeView(
            NodeLiveness standing,
            long incarnation,
            Map<Gpid, ReplicaView> replicas,
            boolean hasLeft,
            String rack,
            NodeCapacity capacity) {
        this(standing, incarnation, replicas, hasLeft, rack, capacity, NodeHealth.FINE);
    }

    /** Creates the view of a node without a rack that has not announced its departure. */
    public NodeView(NodeLiveness standing, long incarnation, Map<Gpid, ReplicaView> replicas) {
        this(standing, incarnation, replicas, false, "", NodeCapacity.UNLIMITED);
    }

    Optional<ReplicaView> findReplica(Gpid gpid) {
        return Optional.ofNullable(replicas.get(gpid));
    }
}
