package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import java.util.Map;
import java.util.Optional;

/**
 * What is known of a replica server.
 *
 * @param incarnation of the run that was heard of last, 0 if none was since this leader leads
 * @param replicas what it said of its replicas in that run
 * @param hasLeft that run has given up its lease for good: it serves nothing, even while it is {@link Standing#SILENT}
 */
public record NodeView(Standing standing, long incarnation, Map<Gpid, ReplicaView> replicas, boolean hasLeft) {
    /** Of a node that has not left. */
    public NodeView(Standing standing, long incarnation, Map<Gpid, ReplicaView> replicas) {
        this(standing, incarnation, replicas, false);
    }

    Optional<ReplicaView> findReplica(Gpid gpid) {
        return Optional.ofNullable(replicas.get(gpid));
    }
}
