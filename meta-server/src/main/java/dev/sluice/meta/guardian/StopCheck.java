package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Checks whether replica servers can stop now while every partition stays readable and writable, apart from a failover.
 *
 * @param minReplicaCount the number of members that a write needs
 * @param repairs whether the leader still reconfigures partitions once the servers have stopped
 */
public record StopCheck(MetaState state, ClusterView view, int minReplicaCount, boolean repairs, RemovalGuard guard) {
    /** One operator-facing reason for each partition that is in the way; empty if the servers can stop. */
    public List<String> findObstacles(Set<HostPort> stopping) {
        Set<Gpid> learning = new HashSet<>();
        for (HostPort node : stopping) {
            NodeView known = view.nodes().get(node);
            if (known != null && known.standing() == NodeLiveness.LIVE) {
                known.replicas().forEach((gpid, replica) -> {
                    if (replica.role() == ReplicaView.Role.LEARNER) {
                        learning.add(gpid);
                    }
                });
            }
        }
        List<String> obstacles = new ArrayList<>();
        for (App app : state.apps()) {
            for (Partition partition : app.isAvailable() ? state.partitionsOf(app.id()) : List.<Partition>of()) {
                if (!Collections.disjoint(stopping, partition.configuration().members())
                        || !Collections.disjoint(stopping, partition.voters())
                        || learning.contains(partition.gpid())) {
                    findObstacle(app, partition, stopping)
                            .ifPresent(reason -> obstacles.add(Drains.describe(app, partition) + " " + reason));
                }
            }
        }
        return obstacles;
    }

    private Optional<String> findObstacle(App app, Partition partition, Set<HostPort> stopping) {
        if (partition.waitsForElection()) {
            return Optional.of("is waiting for a primary election among " + partition.voters());
        }
        List<HostPort> members = partition.configuration().members();
        List<HostPort> serving = members.stream()
                .filter(member -> !stopping.contains(member) && isServing(member, partition))
                .toList();
        int needed = Math.min(minReplicaCount, app.maxReplicaCount());
        if (serving.isEmpty()) {
            return Optional.of(
                    "would be unavailable for reads and writes: no other member of " + members + " is serving");
        }
        if (serving.size() < needed) {
            return Optional.of("would refuse writes: they need " + needed + " members, and of " + members + " only "
                    + serving + " would be serving");
        }
        if (!repairs) {
            return Optional.of("would not fail over: the meta level is below steady, or too few servers would be alive"
                    + " for node_live_percentage_threshold_for_update");
        }
        return guard.findObstacle(
                state,
                partition,
                members.stream().filter(member -> !serving.contains(member)).toList());
    }

    /** Reports under an earlier ballot do not count: the replica may have failed or missed writes since. */
    private boolean isServing(HostPort member, Partition partition) {
        boolean isUnreachable = view.findReplica(Objects.requireNonNull(partition.primary()), partition.gpid())
                .filter(primary -> primary.unreachable().contains(member))
                .isPresent();
        return view.isLive(member)
                && !isUnreachable
                && !view.health(member).isHung(partition.gpid())
                && view.findReplica(member, partition.gpid())
                        .filter(replica -> replica.ballot().equals(partition.ballot()))
                        .map(ReplicaView::role)
                        .filter(role -> role == ReplicaView.Role.PRIMARY || role == ReplicaView.Role.SECONDARY)
                        .isPresent();
    }
}
