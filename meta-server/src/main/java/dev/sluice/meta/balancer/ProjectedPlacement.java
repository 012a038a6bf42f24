package dev.sluice.meta.balancer;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.ClusterView;
import dev.sluice.meta.guardian.Move;
import dev.sluice.meta.guardian.NodeLiveness;
import dev.sluice.meta.guardian.NodeView;
import dev.sluice.meta.guardian.ReplicaView;
import dev.sluice.meta.guardian.Topology;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The replica placement after all moves in progress have completed. Each plan simulates its moves on its own instance.
 *
 * <p>Only healthy apps are balanced, because the final placement of the others is not known yet.
 */
final class ProjectedPlacement {
    private final List<HostPort> nodes;
    private final Topology topology;
    private final Map<Integer, AppLayout> apps = new TreeMap<>();
    private final Tally total = new Tally();

    private ProjectedPlacement(List<HostPort> nodes, Topology topology) {
        this.nodes = nodes;
        this.topology = topology;
    }

    static ProjectedPlacement of(MetaState state, ClusterView view, BalanceConstraints situation) {
        ProjectedPlacement layout = new ProjectedPlacement(
                view.liveNodes().stream()
                        .filter(node -> !state.isDraining(node))
                        .toList(),
                Topology.withoutFullServers(state, view));
        Map<HostPort, NodeView> known = new HashMap<>(view.nodes());
        for (App app : state.apps()) {
            if (app.isAvailable()) {
                layout.add(app, state.partitionsOf(app.id()), known, situation);
            }
        }
        return layout;
    }

    private void add(App app, List<Partition> partitions, Map<HostPort, NodeView> known, BalanceConstraints situation) {
        AppLayout layout = new AppLayout(app.id());
        boolean isWhole = true;
        for (Partition partition : partitions) {
            Move move = situation.moves().get(partition.gpid());
            isWhole &=
                    !partition.isUnconfigured() && (move != null || isHealthy(app, partition.configuration(), known));
            if (!partition.isUnconfigured()) {
                Configuration then =
                        move == null ? partition.configuration() : move.appliedTo(partition.configuration());
                List<HostPort> members = then.members();
                boolean awaitsCorrection = topology.hasDrainingMember(members) || topology.isCrowded(members);
                layout.add(
                        then,
                        move == null && !awaitsCorrection && !situation.held().test(partition.gpid()));
                total.add(then);
            }
        }
        if (isWhole) {
            apps.put(app.id(), layout);
        }
    }

    /** True if the partition is fully replicated and all members are live and serving. */
    private static boolean isHealthy(App app, Configuration configuration, Map<HostPort, NodeView> known) {
        List<HostPort> members = configuration.members();
        for (HostPort member : members) {
            NodeView node = known.get(member);
            ReplicaView reported = node == null || node.standing() != NodeLiveness.LIVE
                    ? null
                    : node.replicas().get(configuration.gpid());
            ReplicaView.Role role =
                    configuration.isPrimary(member) ? ReplicaView.Role.PRIMARY : ReplicaView.Role.SECONDARY;
            if (reported == null
                    || reported.role() != role
                    || !reported.ballot().equals(configuration.ballot())
                    || !reported.unreachable().isEmpty()) {
                return false;
            }
        }
        return members.size() == app.maxReplicaCount();
    }

    /** The nodes that may hold replicas, sorted by address. */
    List<HostPort> nodes() {
        return nodes;
    }

    Topology topology() {
        return topology;
    }

    Collection<AppLayout> apps() {
        return apps.values();
    }

    /** The counts over all apps, healthy or not. */
    Tally total() {
        return total;
    }

    /** Applies a move to the layout as if it had completed. */
    void applyMove(AppLayout app, Gpid gpid, Move move) {
        Configuration before = app.take(gpid);
        total.remove(before);
        Configuration after = move.appliedTo(before);
        total.add(after);
        app.add(after, false);
    }

    /** How many replicas and primaries each node has. */
    static final class Tally {
        private final Map<HostPort, Integer> replicas = new HashMap<>();
        private final Map<HostPort, Integer> primaries = new HashMap<>();

        int replicas(HostPort node) {
            return replicas.getOrDefault(node, 0);
        }

        int primaries(HostPort node) {
            return primaries.getOrDefault(node, 0);
        }

        private void add(Configuration configuration) {
            count(configuration, 1);
        }

        private void remove(Configuration configuration) {
            count(configuration, -1);
        }

        private void count(Configuration configuration, int change) {
            configuration.members().forEach(node -> replicas.merge(node, change, Integer::sum));
            HostPort primary = configuration.primary();
            if (primary != null) {
                primaries.merge(primary, change, Integer::sum);
            }
        }
    }

    /** The placement of one app. */
    static final class AppLayout {
        private final int appId;
        private final Tally tally = new Tally();

        private final Map<Gpid, Configuration> movable = new LinkedHashMap<>();

        private AppLayout(int appId) {
            this.appId = appId;
        }

        private void add(Configuration configuration, boolean isMovable) {
            if (isMovable) {
                movable.put(configuration.gpid(), configuration);
            }
            tally.add(configuration);
        }

        private Configuration take(Gpid gpid) {
            Configuration taken = movable.remove(gpid);
            if (taken == null) {
                throw new IllegalArgumentException(gpid + " is not movable");
            }
            tally.remove(taken);
            return taken;
        }

        int id() {
            return appId;
        }

        Tally tally() {
            return tally;
        }

        /** Partitions that may be moved, by index. */
        List<Configuration> movable() {
            return new ArrayList<>(movable.values());
        }

        @Override
        public String toString() {
            return "app " + appId + " with " + movable.size() + " movable partitions";
        }
    }
}
