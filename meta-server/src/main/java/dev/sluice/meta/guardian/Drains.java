package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Node;
import dev.sluice.meta.state.NodeRecord.NodeDrainSet;
import dev.sluice.meta.state.Partition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks whether a replica server can be drained, and describes the progress of drains. */
public final class Drains {
    private static final String ADD_SERVERS = "add or start servers, or cancel a drain";

    private Drains() {}

    /**
     * The progress of one drain.
     *
     * @param replicasLeft the replicas of available apps that are not replaced on other servers yet
     * @param holdsLastCopy whether a dropped app could not be recalled without this server
     * @param obstacle why some replicas cannot move now; empty if nothing is in the way
     */
    public record Progress(int replicasLeft, boolean holdsLastCopy, String obstacle) {
        public boolean isComplete() {
            return replicasLeft == 0 && !holdsLastCopy;
        }
    }

    /** The operator-facing reason why the replicas of {@code node}, and of the servers that are draining already, cannot all move. */
    public static Optional<String> findRefusal(HostPort node, MetaState state, ClusterView view) {
        MetaState draining = state.replay(List.of(new NodeDrainSet(node, true)));
        Topology topology = Topology.of(draining, view);
        int remaining = topology.eligible().size();
        if (remaining == 0) {
            return Optional.of("no other replica server is alive and not draining: " + ADD_SERVERS);
        }
        for (App app : state.apps()) {
            if (app.isAvailable() && app.maxReplicaCount() > remaining) {
                return Optional.of("app '" + app.name() + "' has " + app.maxReplicaCount() + " replicas, but only "
                        + remaining + " other servers are alive and not draining: " + ADD_SERVERS
                        + ", or lower the replica count");
            }
        }
        Placement placement = new Placement(draining, topology, Map.of());
        for (Partition partition : state.partitions()) {
            List<HostPort> members = partition.configuration().members();
            App app = state.requireApp(partition.gpid().appId());
            if (!app.isAvailable() || !topology.hasDrainingMember(members)) {
                continue;
            }
            List<HostPort> after = new ArrayList<>(members);
            after.removeIf(topology::isDraining);
            while (after.size() < app.maxReplicaCount()) {
                Optional<HostPort> target = placement
                        .chooseTarget(partition.gpid(), after, server -> true)
                        .filter(found -> !placement.isFull(found));
                if (target.isEmpty()) {
                    return Optional.of(describe(app, partition) + " " + noTarget(view));
                }
                placement.addReplica(partition.gpid(), target.get(), after);
                after.add(target.get());
            }
        }
        return Optional.empty();
    }

    /** The progress of every draining server. */
    public static Map<HostPort, Progress> progress(
            MetaState state, ClusterView view, Map<Gpid, Move> moves, RemovalGuard guard) {
        Map<HostPort, Progress> progress = new TreeMap<>();
        state.nodes().stream()
                .filter(Node::draining)
                .forEach(node -> progress.put(node.address(), new Progress(0, false, "")));
        if (progress.isEmpty()) {
            return progress;
        }
        Topology topology = Topology.withoutFullServers(state, view);
        for (App app : state.apps()) {
            for (Partition partition : state.partitionsOf(app.id())) {
                for (HostPort node : dependedOn(app, partition)) {
                    Progress before = progress.get(node);
                    if (before == null) {
                        continue;
                    }
                    if (app.isAvailable()) {
                        String obstacle = before.obstacle().isEmpty()
                                ? findObstacle(state, view, topology, partition, moves.get(partition.gpid()), guard)
                                        .map(reason -> describe(app, partition) + " " + reason)
                                        .orElse("")
                                : before.obstacle();
                        progress.put(node, new Progress(before.replicasLeft() + 1, before.holdsLastCopy(), obstacle));
                    } else if (!before.holdsLastCopy() && !hasOtherCopy(partition, view, topology)) {
                        progress.put(node, new Progress(before.replicasLeft(), true, lastCopy(app)));
                    }
                }
            }
        }
        return progress;
    }

    /** The members, and the former members that have not been replaced yet. */
    private static List<HostPort> dependedOn(App app, Partition partition) {
        List<HostPort> members = partition.configuration().members();
        int missing = app.maxReplicaCount() - members.size();
        if (missing <= 0 || !app.isAvailable()) {
            return members;
        }
        List<Partition.Drop> drops = partition.lastDrops();
        return Stream.concat(
                        members.stream(),
                        drops.stream().skip(Math.max(0, drops.size() - missing)).map(Partition.Drop::node))
                .toList();
    }

    private static boolean hasOtherCopy(Partition partition, ClusterView view, Topology topology) {
        return partition.configuration().members().stream()
                .anyMatch(member -> view.isLive(member)
                        && !topology.isDraining(member)
                        && view.findReplica(member, partition.gpid())
                                .filter(replica -> !replica.isFailed())
                                .isPresent());
    }

    private static Optional<String> findObstacle(
            MetaState state,
            ClusterView view,
            Topology topology,
            Partition partition,
            @Nullable Move move,
            RemovalGuard guard) {
        List<HostPort> members = partition.configuration().members();
        int wanted = state.requireApp(partition.gpid().appId()).maxReplicaCount();
        if (partition.waitsForElection() || !view.isLive(members.get(0))) {
            return Optional.of("has no live primary to copy from: start the stopped servers among "
                    + (partition.waitsForElection() ? partition.voters() : members) + ", and see 'ls -d'");
        }
        List<HostPort> dead = dependedOn(state.requireApp(partition.gpid().appId()), partition).stream()
                .filter(node -> view.liveness(node) == NodeLiveness.DEAD)
                .filter(node -> state.findNode(node)
                        .filter(known -> !known.isForgotten() && !known.draining())
                        .isPresent())
                .toList();
        if (!dead.isEmpty() && (move == null || move.add() == null)) {
            return Optional.of("waits for the dead servers " + dead + ": start them, or run forget_node so that their"
                    + " replicas are replaced before replica_assign_delay_ms_for_dropouts has passed");
        }
        if (members.size() > wanted) {
            return guard.findObstacle(
                    state,
                    partition,
                    members.stream().filter(topology::isDraining).toList());
        }
        if (move != null && move.add() != null) {
            return view.hasFailed(move.add(), partition)
                    ? Optional.of("cannot be copied to " + move.add() + ": see that server's log")
                    : Optional.empty();
        }
        if (members.stream().filter(topology::isEligible).count()
                == topology.eligible().size()) {
            return Optional.of(noTarget(view));
        }
        return members.size() < wanted ? Optional.of("lacks a replica, which is repaired first") : Optional.empty();
    }

    private static String noTarget(ClusterView view) {
        List<HostPort> dead = view.nodes().keySet().stream()
                .filter(node -> view.liveness(node) == NodeLiveness.DEAD)
                .toList();
        return "has nowhere to move: every other server is a member already, is not alive, is draining, has full disks"
                + " or is at its replica limit (see 'sluice doctor'); "
                + (dead.isEmpty() ? "" : "the servers " + dead + " are dead; ") + ADD_SERVERS;
    }

    private static String lastCopy(App app) {
        return "it has the last copy of a partition of the dropped app '" + app.name()
                + "', which cannot move: run 'recall "
                + app.id() + "' and drop the app again afterwards, or wait until it expires at "
                + Instant.ofEpochSecond(Math.min(app.expireSecond(), Instant.MAX.getEpochSecond()));
    }

    static String describe(App app, Partition partition) {
        return "partition " + partition.gpid() + " of app '" + app.name() + "'";
    }
}
