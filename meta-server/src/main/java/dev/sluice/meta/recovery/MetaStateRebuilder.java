package dev.sluice.meta.recovery;

import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.meta.recovery.NodeDisk.Description;
import dev.sluice.meta.recovery.NodeDisk.Replica;
import dev.sluice.meta.state.AppRecord.AppCreated;
import dev.sluice.meta.state.ClusterRecord.ClusterCreated;
import dev.sluice.meta.state.ClusterRecord.ClusterRebuilt;
import dev.sluice.meta.state.ClusterRecord.FormatRaised;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.FunctionLevel;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.PartitionRecord.PartitionsConfigured;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs the cluster, its apps and their configurations from the replicas on the nodes' disks.
 *
 * <p>Each partition starts with one member: the replica whose last mutation has the highest ballot, with ties broken by the highest
 * prepared decree. Every new primary first writes a mutation of its own, so that replica has all acknowledged writes if a member of the
 * last configuration is among the nodes. The new ballot is far above all ballots found. The other replicas catch up as learners.
 *
 * <p>An app that is not found is not considered deleted and its id is not reused, because an offline server may hold it.
 *
 * <p>The disks do not record that an app was dropped or that a replica was obsolete, so these are recovered too.
 */
public final class MetaStateRebuilder {
    private static final int NAMED_MAX = 10;
    /** How many ballots and app ids to skip, since nodes left out of the recovery may have seen higher ones. */
    private static final int PASSED_OVER = 1000;
    /** A higher id would leave no ids for new apps. */
    private static final int APP_ID_MAX = Integer.MAX_VALUE - 2 * PASSED_OVER;

    private MetaStateRebuilder() {}

    /**
     * The result of a rebuild.
     *
     * @param records empty unless the error is OK
     * @param hint what was skipped or renamed, or why the rebuild was refused; one item per line
     */
    public record Result(ErrorCode error, List<MetaRecord> records, String hint) {}

    /**
     * Returns the records that recreate the cluster to which these disks belong.
     *
     * @param lastAppId the highest app id on any node, including nodes not in {@code disks}
     * @param skipLost whether partitions without a surviving replica start empty; otherwise they abort the rebuild
     */
    public static Result of(
            Collection<NodeDisk> disks, int lastAppId, boolean skipLost, long wallMs, FunctionLevel level) {
        Set<String> clusters = new TreeSet<>();
        disks.stream().map(NodeDisk::clusterId).filter(id -> !id.isEmpty()).forEach(clusters::add);
        if (clusters.size() != 1) {
            return refused(
                    ErrorCode.ERR_INVALID_PARAMETERS,
                    clusters.isEmpty()
                            ? "no node has data of any cluster"
                            : "the nodes have data of several clusters: " + clusters);
        }
        List<String> hints = new ArrayList<>();
        TreeMap<Gpid, List<Found>> found = new TreeMap<>();
        for (NodeDisk disk : disks) {
            for (Replica replica : disk.replicas()) {
                found.computeIfAbsent(replica.gpid(), any -> new ArrayList<>()).add(new Found(disk.node(), replica));
            }
        }
        List<MetaRecord> records = new ArrayList<>();
        records.add(new ClusterCreated(clusters.iterator().next(), wallMs, level));
        int format = disks.stream().mapToInt(NodeDisk::format).max().orElse(FormatVersions.FIRST);
        if (format > FormatVersions.FIRST) {
            records.add(new FormatRaised(format));
        }
        List<Configuration> configurations = new ArrayList<>();
        List<Gpid> lost = new ArrayList<>();
        Set<String> names = new HashSet<>();
        Set<String> onDisk = new HashSet<>();
        for (NodeDisk disk : disks) {
            for (Replica replica : disk.replicas()) {
                Description description = replica.app();
                if (description != null) {
                    onDisk.add(description.name());
                }
            }
        }
        for (int appId : appIds(found)) {
            Map<Gpid, List<Found>> ofApp =
                    found.subMap(new Gpid(appId, 0), true, new Gpid(appId, Integer.MAX_VALUE), true);
            if (appId < 1 || appId > APP_ID_MAX) {
                hints.add("app " + appId + " was skipped: the id is out of range");
                continue;
            }
            Description app = newest(ofApp.values());
            if (app == null
                    || ofApp.keySet().stream().anyMatch(gpid -> gpid.partitionIndex() >= app.partitionCount())) {
                hints.add("app " + appId + " was skipped: its replicas have missing or conflicting app metadata");
                continue;
            }
            String name = app.name();
            if (!names.add(name)) {
                do {
                    name += "_" + appId;
                } while (onDisk.contains(name) || !names.add(name));
                hints.add("app " + appId + " was renamed to '" + name + "': two apps are named '" + app.name() + "'");
            }
            records.add(new AppCreated(
                    appId,
                    name,
                    "pegasus",
                    app.partitionCount(),
                    app.maxReplicaCount(),
                    app.envs(),
                    true,
                    false,
                    wallMs / 1000));
            for (int index = 0; index < app.partitionCount(); index++) {
                Gpid gpid = new Gpid(appId, index);
                List<Found> replicas = found.get(gpid);
                if (replicas == null) {
                    lost.add(gpid);
                } else {
                    configurations.add(configure(gpid, replicas));
                }
            }
        }
        if (!lost.isEmpty()) {
            String which = lost.size() + " partitions are lost: " + lost.subList(0, Math.min(NAMED_MAX, lost.size()))
                    + (lost.size() > NAMED_MAX ? " ..." : "");
            if (!skipLost) {
                return refused(ErrorCode.ERR_TRY_AGAIN, which);
            }
            hints.add(which + "; they are recreated empty");
        }
        records.add(new ClusterRebuilt(Math.min(lastAppId, APP_ID_MAX) + PASSED_OVER));
        if (!configurations.isEmpty()) {
            records.add(new PartitionsConfigured(wallMs, configurations));
        }
        return new Result(ErrorCode.ERR_OK, records, String.join("\n", hints));
    }

    private static Result refused(ErrorCode error, String hint) {
        return new Result(error, List.of(), hint);
    }

    private static Set<Integer> appIds(Map<Gpid, List<Found>> found) {
        Set<Integer> ids = new TreeSet<>();
        found.keySet().forEach(gpid -> ids.add(gpid.appId()));
        return ids;
    }

    /** The app description held by the replica with the highest ballot. */
    private static @Nullable Description newest(Collection<List<Found>> replicas) {
        return replicas.stream()
                .flatMap(List::stream)
                .map(Found::replica)
                .filter(replica -> replica.app() != null)
                .max(Comparator.comparing(Replica::ballot))
                .map(Replica::app)
                .orElse(null);
    }

    private static Configuration configure(Gpid gpid, List<Found> replicas) {
        Found best = replicas.stream()
                .max(Comparator.comparing((Found found) -> found.replica().lastBallot())
                        .thenComparingLong(found -> found.replica().lastPreparedDecree())
                        .thenComparingLong(found -> found.replica().lastCommittedDecree())
                        .thenComparing(Found::node, Comparator.reverseOrder()))
                .orElseThrow();
        Ballot highest = replicas.stream()
                .map(found -> found.replica().ballot())
                .max(Comparator.naturalOrder())
                .orElseThrow();
        return new Configuration(gpid, new Ballot(highest.number() + PASSED_OVER), best.node(), List.of());
    }

    private record Found(HostPort node, Replica replica) {}
}
