package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import dev.sluice.meta.state.PartitionRecord.PartitionsConfigured;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Gives a partition a new ballot, with the same members, when a member has reopened its replica on another disk. That member has lost what
 * it kept in memory under the old ballot, and waits. This is no repair, so it also happens while repairs are frozen.
 */
public final class BallotRenewal {
    private BallotRenewal() {}

    /** Returns the records for those of the partitions that need a new ballot. */
    public static List<MetaRecord> plan(MetaState state, Collection<Gpid> partitions, ClusterView view) {
        List<Configuration> renewed = new ArrayList<>();
        for (Gpid gpid : partitions) {
            Partition partition = state.findPartition(gpid).orElse(null);
            HostPort primary = partition == null ? null : partition.primary();
            if (partition != null
                    && primary != null
                    && !partition.waitsForElection()
                    && state.requireApp(gpid.appId()).isAvailable()
                    && view.isLive(primary)
                    && !view.hasFailed(primary, partition)
                    && partition.configuration().members().stream().anyMatch(node -> waits(node, partition, view))) {
                renewed.add(partition.configuration().next(primary, partition.secondaries()));
            }
        }
        return renewed.isEmpty() ? List.of() : List.of(new PartitionsConfigured(view.wallMs(), renewed));
    }

    private static boolean waits(HostPort node, Partition partition, ClusterView view) {
        return view.findReplica(node, partition.gpid())
                .filter(replica -> replica.wantsNewBallot()
                        && !replica.isFailed()
                        && replica.ballot().equals(partition.ballot()))
                .isPresent();
    }
}
