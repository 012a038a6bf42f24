package dev.sluice.meta.http;

import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.StaleReadsEnv;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.LocalCalls;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.security.AppLimits;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.DataAge;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Restores;
import dev.sluice.wire.WireAddress;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.ListAppsRequest;
import dev.sluice.wire.admin.ListNodesRequest;
import dev.sluice.wire.admin.NodeInfo;
import dev.sluice.wire.admin.NodePlacement;
import dev.sluice.wire.admin.NodeStatus;
import dev.sluice.wire.admin.PartitionConfiguration;
import dev.sluice.wire.admin.QueryBackupStatusRequest;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryPlacementRequest;
import dev.sluice.wire.admin.QueryPlacementResponse;
import dev.sluice.wire.bulkload.QueryBulkLoadRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.thrift.TBase;

/** Collects the cluster data for the web page, using the same admin calls as other clients. */
final class PageState {
    private static final long ANSWER_MS_MAX = 5_000;

    /** The whole state of a server that knows no working leader. */
    static final Map<String, Object> NO_QUORUM = Map.of(
            "follows",
            "",
            "problems",
            List.of(
                    "No meta quorum: this server knows no leader that a majority follows. Writes and loads stop, and only apps with "
                            + StaleReadsEnv.NAME
                            + " can be read. Start the missing meta servers, or see 'Recover from quorum loss' in docs/meta-recovery.md."));

    private final LocalCalls calls;
    private final Supplier<MetaState> state;
    private final Supplier<Map<HostPort, Boolean>> metaServers;
    private final LongSupplier wallMs;

    /**
     * The data that is the same for all users.
     *
     * @param work the loads and app checkpoints, with all actions that their state allows
     */
    record Snapshot(Map<String, Object> fields, List<Map<String, Object>> work) {}

    PageState(
            LocalCalls calls,
            Supplier<MetaState> state,
            Supplier<Map<HostPort, Boolean>> metaServers,
            LongSupplier wallMs) {
        this.metaServers = metaServers;
        this.wallMs = wallMs;
        this.calls = calls;
        this.state = state;
    }

    /** Blocks for the replies. Empty if this server does not lead. */
    Optional<Snapshot> read() {
        ClusterInfoResponse info = call(AdminRpcs.CLUSTER_INFO, new ClusterInfoRequest());
        if (Wire.error(info.getErr()) == ErrorCode.ERR_FORWARD_TO_OTHERS) {
            return Optional.empty();
        }
        if (Wire.error(info.getErr()) == ErrorCode.ERR_SERVICE_NOT_ACTIVE) {
            // An elected server that has no majority refuses all queries, which would look like an empty cluster.
            return Optional.of(new Snapshot(NO_QUORUM, List.of()));
        }
        Map<String, String> cluster = new LinkedHashMap<>();
        for (int i = 0; i < info.getKeysSize(); i++) {
            cluster.put(info.getKeys().get(i), info.getValues().get(i));
        }
        MetaState now = state.get();
        Map<HostPort, Server> servers = new TreeMap<>();
        for (NodeInfo node : call(AdminRpcs.LIST_NODES, new ListNodesRequest()).getInfos()) {
            servers.put(Wire.hostPort(node.getNode()), new Server(node.getStatus() == NodeStatus.NS_ALIVE));
        }
        List<Map<String, Object>> apps = new ArrayList<>();
        List<Map<String, Object>> work = new ArrayList<>();
        Map<Integer, AppInfo> infos = new HashMap<>();
        call(AdminRpcs.LIST_APPS, new ListAppsRequest()).getInfos().forEach(app -> infos.put(app.getAppId(), app));
        for (App app : now.apps()) {
            if (app.isAvailable()) {
                Map<String, Object> fields = describe(app, Restores.hasFailed(now, app), servers);
                DataAge.of(now, app, wallMs.getAsLong()).ifPresent(age -> {
                    fields.put("dataAgeSeconds", age.seconds());
                    fields.put("loadOverdue", age.isOverdue());
                });
                DataAge.ofReplace(now, app, wallMs.getAsLong())
                        .filter(DataAge::isOverdue)
                        .ifPresent(age -> fields.put("loadOverdue", true));
                addSize(fields, infos.getOrDefault(app.id(), new AppInfo()));
                apps.add(fields);
                now.loads().find(app.id()).ifPresent(load -> work.add(describe(app, load)));
                now.findCheckpointRun(app.id()).ifPresent(run -> work.add(describe(app, run)));
            }
        }
        QueryPlacementResponse placement = call(AdminRpcs.QUERY_PLACEMENT, new QueryPlacementRequest());
        Map<String, NodePlacement> placements = new HashMap<>();
        placement.getNodes().forEach(node -> placements.put(node.getNode(), node));
        List<Map<String, Object>> nodes = servers.entrySet().stream()
                .map(server -> server.getValue()
                        .describe(
                                server.getKey(),
                                placements.getOrDefault(server.getKey().toString(), new NodePlacement())))
                .toList();
        List<Map<String, Object>> metas = new ArrayList<>();
        metaServers
                .get()
                .forEach((address, alive) -> metas.add(Map.of(
                        "address", address.toString(),
                        "alive", alive,
                        "leader", address.toString().equals(cluster.get("primary_meta_server")),
                        "imageFailed", now.images().failures().containsKey(address))));
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("cluster", cluster);
        List<String> problems = new ArrayList<>(WebPageProblems.of(cluster, metas, nodes, apps, work));
        problems.addAll(WebPageProblems.of(placement));
        all.put("problems", problems);
        all.put("metaServers", metas);
        all.put("nodes", nodes);
        all.put("apps", apps);
        return Optional.of(new Snapshot(all, work));
    }

    private static void addSize(Map<String, Object> fields, AppInfo app) {
        if (app.isSetDiskBytes()) {
            fields.put("diskBytes", app.getDiskBytes());
            AppLimits.quotaBytes(app.getEnvs()).ifPresent(quota -> {
                fields.put("quotaPercent", Math.round(100.0 * app.getQuotaUsedBytes() / quota));
                fields.put("overQuota", app.getQuotaUsedBytes() > quota);
            });
        }
    }

    /** A replica server with its counts of primaries and secondaries. */
    private static final class Server {
        private final boolean alive;
        private int primaries;
        private int secondaries;

        private Server(boolean alive) {
            this.alive = alive;
        }

        private Map<String, Object> describe(HostPort address, NodePlacement placement) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("address", address.toString());
            fields.put("alive", alive);
            fields.put("rack", placement.getRack());
            fields.put(
                    "drain", !placement.isSetDrain() ? "" : placement.getDrain().isComplete() ? "drained" : "draining");
            fields.put("primaries", primaries);
            fields.put("secondaries", secondaries);
            return fields;
        }
    }

    /** Describes an app, and adds its members to the counts in {@code servers}. */
    private Map<String, Object> describe(App app, boolean restoreFailed, Map<HostPort, Server> servers) {
        int healthy = 0;
        int unwritable = 0;
        int unreadable = 0;
        for (PartitionConfiguration partition : call(
                        AdminRpcs.QUERY_CONFIG, new QueryConfigRequest().setAppName(app.name()))
                .getPartitions()) {
            Server primary = Wire.find(partition.getPrimary()).map(servers::get).orElse(null);
            boolean isRead = primary != null && primary.alive && !restoreFailed;
            int live = isRead ? 1 : 0;
            if (primary != null) {
                primary.primaries++;
            }
            for (WireAddress member : partition.getSecondaries()) {
                Server secondary = Wire.find(member).map(servers::get).orElse(null);
                if (secondary != null) {
                    secondary.secondaries++;
                    live += secondary.alive ? 1 : 0;
                }
            }
            healthy += isRead && live >= app.maxReplicaCount() ? 1 : 0;
            unwritable += !isRead || live < Math.min(2, app.maxReplicaCount()) ? 1 : 0;
            unreadable += isRead ? 0 : 1;
        }
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", app.id());
        fields.put("name", app.name());
        fields.put("partitions", app.partitionCount());
        fields.put("replicas", app.maxReplicaCount());
        fields.put("restoreFailed", restoreFailed);
        fields.put("healthy", healthy);
        fields.put("unwritable", unwritable);
        fields.put("unreadable", unreadable);
        return fields;
    }

    private Map<String, Object> describe(App app, AppLoad load) {
        LoadPlan plan = load.plan();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", "load");
        fields.put("id", plan.loadId());
        fields.put("app", app.name());
        fields.put("startedMs", plan.startedAtMs());
        fields.put(
                "from",
                plan.isRollback()
                        ? "generation " + plan.rollbackTo()
                        : plan.source().provider() + ":"
                                + plan.source().location().directory());
        fields.putAll(WebPageProgress.of(call(AdminRpcs.QUERY_BULK_LOAD_STATUS, new QueryBulkLoadRequest(app.name()))));
        return fields;
    }

    private Map<String, Object> describe(App app, CheckpointRun run) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", "checkpoint");
        fields.put("id", run.epoch());
        fields.put("app", app.name());
        fields.put("startedMs", run.startedAtMs());
        fields.put("from", run.place());
        List<BackupItem> items = call(AdminRpcs.QUERY_BACKUP_STATUS, new QueryBackupStatusRequest().setAppId(app.id()))
                .getBackupItems();
        if (items != null && !items.isEmpty()) {
            fields.putAll(WebPageProgress.of(items.get(0)));
        }
        return fields;
    }

    private <Q extends TBase<?, ?>, R extends TBase<?, ?>> R call(Rpc<Q, R> rpc, Q request) {
        return calls.call(rpc, request)
                .orTimeout(ANSWER_MS_MAX, TimeUnit.MILLISECONDS)
                .join();
    }
}
