package dev.sluice.meta.recovery;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a replica server's disks.
 *
 * @param clusterId empty if the server has not joined a cluster yet
 * @param format the format version of its data
 */
public record NodeDisk(HostPort node, String clusterId, int format, List<Replica> replicas) {
    public NodeDisk {
        replicas = List.copyOf(replicas);
    }

    /**
     * A replica found on disk.
     *
     * @param ballot the ballot of the newest configuration that it has seen, as a member or not
     * @param lastBallot the ballot under which the last mutation in its log was proposed
     * @param app its app; null if unknown
     */
    public record Replica(
            Gpid gpid,
            Ballot ballot,
            Ballot lastBallot,
            long lastCommittedDecree,
            long lastPreparedDecree,
            @Nullable Description app) {}

    /** An app as the leader last described it to the replica. */
    public record Description(String name, int partitionCount, int maxReplicaCount, SortedMap<String, String> envs) {}
}
