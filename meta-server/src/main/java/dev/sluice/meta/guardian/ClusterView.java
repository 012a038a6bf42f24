package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.Partition;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * What the leader knows that no record says.
 *
 * @param wallMs now, since 1970
 * @param nodes every node that is registered or arriving
 */
public record ClusterView(long wallMs, SortedMap<HostPort, NodeView> nodes) {
    /** Dead if it is not known. */
    public Standing standing(HostPort node) {
        NodeView view = nodes.get(node);
        return view == null ? Standing.DEAD : view.standing();
    }

    public boolean isLive(HostPort node) {
        return standing(node) == Standing.LIVE;
    }

    /** True if its last run has said that it serves no more. */
    public boolean hasLeft(HostPort node) {
        NodeView view = nodes.get(node);
        return view != null && view.hasLeft();
    }

    /** Nodes that may be given replicas. */
    public List<HostPort> liveNodes() {
        return nodes.keySet().stream().filter(this::isLive).toList();
    }

    /** What the node said of its replica in its present run. */
    public Optional<ReplicaView> findReplica(HostPort node, Gpid gpid) {
        NodeView view = nodes.get(node);
        return view == null ? Optional.empty() : view.findReplica(gpid);
    }

    /** True if the node has said under the partition's current ballot that its replica cannot serve. */
    boolean hasFailed(HostPort node, Partition partition) {
        return findReplica(node, partition.gpid())
                .filter(replica -> replica.isFailed() && replica.ballot().equals(partition.ballot()))
                .isPresent();
    }
}
