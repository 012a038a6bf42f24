package dev.sluice.shell.load;

import dev.sluice.bulkload.load.PublishConditions;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.wire.bulkload.QueryLoadTargetResponse;

/** Waits for a cluster that has just been set up: its replica servers register first, and it raises its format version a little later. */
final class ClusterStartup {
    private ClusterStartup() {}

    /** Returns the target once the cluster has started, or after a brief wait. The checks of the load then name what is missing. */
    static QueryLoadTargetResponse await(PatientCluster cluster, QueryLoadTargetResponse first, Terminal terminal)
            throws StoppedException {
        QueryLoadTargetResponse target = first;
        String reported = "";
        cluster.restartBriefTimeout();
        for (String awaited = awaited(cluster, target);
                !awaited.isEmpty() && cluster.pause();
                awaited = awaited(cluster, target)) {
            if (!awaited.equals(reported)) {
                terminal.say("waiting for " + awaited);
                reported = awaited;
            }
            target = cluster.target().setDirectory(first.getDirectory());
        }
        return target;
    }

    /** The format version as {@code cluster_info} shows it: the number, followed by what blocks a newer one. */
    static String describeFormat(PatientCluster cluster) throws StoppedException {
        return cluster.call(() -> cluster.admin().clusterInfo()).getOrDefault("format", "");
    }

    private static String awaited(PatientCluster cluster, QueryLoadTargetResponse target) throws StoppedException {
        if (target.getAppId() == 0 && target.getLiveNodes() == 0) {
            return "a replica server to register";
        }
        // A bare number means that the leader has found no obstacle.
        if (target.getFormat() < PublishConditions.SINCE
                && describeFormat(cluster).matches("[0-9]+")) {
            return "the cluster to raise its format version";
        }
        return "";
    }
}
