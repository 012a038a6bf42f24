package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppRecord;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.ReplicaRole;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the apps whose last load is visible in only some partitions, although no load is being published. That happens when the journal
 * is lost during a publish, or a partition is recreated empty. It follows from the primaries' reports alone, so it outlasts restarts and
 * ends with the app's next successful load.
 */
public final class PartlyLoadedApps implements StateListener, ReportListener {
    private final MetaLeader leader;

    /** The last published load of each partition that has reported, by app id and partition index. */
    private final Map<Integer, Map<Integer, Long>> published = new ConcurrentHashMap<>();

    public PartlyLoadedApps(MetaLeader leader) {
        this.leader = leader;
    }

    /** Thread-safe. */
    public boolean contains(MetaState state, App app) {
        boolean isPublishing = state.loads()
                .find(app.id())
                .filter(load -> load.phase().isLoading() && load.phase().isPublished())
                .isPresent();
        return app.isAvailable()
                && !isPublishing
                && published.getOrDefault(app.id(), Map.of()).values().stream()
                                .distinct()
                                .count()
                        > 1;
    }

    @Override
    public void onReport(HostPort node, long incarnation, ReplicaReport report) {
        Gpid gpid = Wire.gpid(report.getGpid());
        boolean isServing = report.getRole() == ReplicaRole.PRIMARY && (!report.isSetServing() || report.isServing());
        if (isServing
                && leader.state()
                        .findPartition(gpid)
                        .filter(partition -> partition.ballot().number() == report.getBallot())
                        .isPresent()) {
            // A new primary may report before it has applied its log.
            published
                    .computeIfAbsent(gpid.appId(), any -> new ConcurrentHashMap<>())
                    .merge(gpid.partitionIndex(), report.getPublishedLoadId(), Math::max);
        }
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
        for (MetaRecord record : records) {
            if (record instanceof AppRecord.AppExpired expired) {
                published.remove(expired.appId());
            }
        }
    }

    @Override
    public void onLeadershipLost() {
        published.clear();
    }
}
