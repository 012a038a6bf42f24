package dev.sluice.integration.simulation;

import dev.sluice.common.config.ClusterValue;
import dev.sluice.common.config.ConfigException;
import java.util.List;

/** Sets and unsets cluster options during faults, and checks that every replica server ends up with the cluster's value. */
final class TuningWorkload {
    private static final String SLOTS = "max_concurrent_bulk_load_downloading_count";

    private final Cluster cluster;
    private final ForkableRandom random;
    private boolean isStopped;

    TuningWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random().fork("tuning");
    }

    void start() {
        cluster.world().time().schedule(random.between(500, 4_000), () -> {
            if (!isStopped) {
                change();
                start();
            }
        });
    }

    private void change() {
        SimulatedMeta leader = cluster.leader();
        if (leader != null) {
            try {
                var _ = (random.oneIn(4)
                                ? leader.options().unset(SLOTS)
                                : leader.options().set(SLOTS, Integer.toString(1 + random.nextInt(4))))
                        .thenRun(() -> cluster.world().count("cluster options changed"));
            } catch (ConfigException e) {
                cluster.world().logEvent("cluster option refused: " + e.getMessage());
            }
        }
    }

    void stop() {
        isStopped = true;
    }

    /** Describes a server that has another value; empty if there is none. */
    String findFault() {
        String wanted = cluster.state()
                .options()
                .getOrDefault(SLOTS, new ClusterValue("5", 0))
                .value();
        return cluster.nodes().stream()
                .filter(node -> cluster.isConnectedToLeader(node)
                        && !node.commands()
                                .execute("config.get", List.of(SLOTS))
                                .contains("\"value\": \"" + wanted + '"'))
                .map(node -> node + " lacks the cluster's " + wanted + " slots")
                .findFirst()
                .orElse("");
    }
}
