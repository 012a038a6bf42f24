package dev.sluice.meta.admin;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Caller;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.security.Right;
import dev.sluice.common.status.AppSummary;
import dev.sluice.common.status.ClusterStatus;
import dev.sluice.common.status.ServerStatus;
import dev.sluice.common.status.Slots;
import dev.sluice.common.status.StatusCollector;
import dev.sluice.common.status.StatusSource;
import dev.sluice.common.view.CountFormat;
import dev.sluice.meta.checkpoint.CheckpointDriver;
import dev.sluice.meta.guardian.NodeLiveness;
import dev.sluice.meta.leader.LeaderGate;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.load.LoadDriver;
import dev.sluice.meta.load.LoadHandlers;
import dev.sluice.meta.load.LoadHistoryQuery;
import dev.sluice.meta.load.ServedData;
import dev.sluice.meta.node.NodeRegistry;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.DataAge;
import dev.sluice.meta.state.LoadHistory;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.AppStatus;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.ListAppsRequest;
import dev.sluice.wire.admin.PatternMatchType;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryConfigResponse;
import dev.sluice.wire.admin.QueryPlacementResponse;
import dev.sluice.wire.admin.QueryStatusRequest;
import dev.sluice.wire.admin.QueryStatusResponse;
import dev.sluice.wire.bulkload.LoadHistoryItem;
import dev.sluice.wire.bulkload.QueryBulkLoadRequest;
import dev.sluice.wire.bulkload.QueryBulkLoadResponse;
import dev.sluice.wire.internal.Beat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers the status query on the leader's event loop, from the same facts as the single queries.
 *
 * @param metaServers whether each member of the meta group is alive
 */
public record StatusHandler(
        MetaLeader leader,
        NodeRegistry registry,
        PartitionAdmin partitions,
        AdminHandlers admin,
        PlacementHandlers placement,
        LoadHandlers loads,
        LoadDriver loadDriver,
        CheckpointDriver checkpoints,
        Supplier<Map<HostPort, Boolean>> metaServers,
        int minReplicaCount) {
    public void register(LeaderGate gate) {
        // Otherwise every server would be down for a moment after an election.
        gate.delayedUntil(partitions::whenNodesRegistered)
                .readOnLoopFor(
                        AdminRpcs.QUERY_STATUS,
                        caller -> (state, request) -> answer(state, caller, request),
                        StatusHandler::reply);
    }

    private QueryStatusResponse answer(MetaState state, Caller caller, QueryStatusRequest request) {
        ClusterStatus status = StatusCollector.collect(new Facts(
                this, state, caller, request.getAppName(), leader.clock().medianMs()));
        return reply(ErrorCode.ERR_OK).setJson(status.json());
    }

    private static QueryStatusResponse reply(ErrorCode error) {
        return new QueryStatusResponse().setErr(Wire.error(error));
    }

    /** @param appName null for all apps */
    private record Facts(
            StatusHandler server,
            MetaState state,
            Caller caller,
            @Nullable String appName,
            long nowMs) implements StatusSource {
        @Override
        public Map<String, String> cluster() {
            ClusterInfoResponse info = server.admin.clusterInfo(state);
            Map<String, String> cluster = new LinkedHashMap<>();
            for (int i = 0; i < info.getKeysSize(); i++) {
                cluster.put(info.getKeys().get(i), info.getValues().get(i));
            }
            return cluster;
        }

        @Override
        public boolean isObserver() {
            return caller.permissions().has(Right.OBSERVE);
        }

        @Override
        public List<ClusterStatus.MetaServer> metaServers() {
            String leader = cluster().get("primary_meta_server");
            return server.metaServers.get().entrySet().stream()
                    .map(each -> new ClusterStatus.MetaServer(
                            each.getKey().toString(),
                            each.getValue(),
                            each.getKey().toString().equals(leader),
                            state.images().failures().containsKey(each.getKey())))
                    .toList();
        }

        @Override
        public List<ServerStatus> servers() {
            return server.registry.livenessByNode().entrySet().stream()
                    .map(node -> describe(node.getKey(), node.getValue()))
                    .toList();
        }

        private ServerStatus describe(HostPort node, NodeLiveness liveness) {
            Optional<Beat> heard = server.registry.lastBeat(node);
            long silentMs = server.registry.silentMs(node);
            boolean isLive = liveness == NodeLiveness.LIVE;
            Beat beat = heard.filter(any -> isLive).orElseGet(Beat::new);
            NodeRegistry.DiskSpace space = server.registry.diskSpace(node);
            return new ServerStatus(
                    node.toString(),
                    isLive,
                    switch (liveness) {
                        case LIVE -> "up";
                        case ARRIVING -> "starting";
                        case SILENT -> "not responding";
                        case DEAD ->
                            "down for " + (heard.isPresent() ? "" : "over ") + CountFormat.age(silentMs / 1000);
                    },
                    isLive || heard.isEmpty() ? null : nowMs - silentMs,
                    "",
                    "",
                    0,
                    0,
                    isLive && space.capacityBytes() > 0
                            ? new ServerStatus.Disk(space.capacityBytes(), (int)
                                    Math.round(100 - 100.0 * space.availableBytes() / space.capacityBytes()))
                            : null,
                    Slots.of(beat.getSlots()),
                    beat.getFullDisk(),
                    beat.isDeniesClients());
        }

        @Override
        public QueryPlacementResponse placement() {
            return server.placement.query(state);
        }

        @Override
        public List<AppInfo> apps() {
            ListAppsRequest request =
                    new ListAppsRequest().setStatus(AppStatus.AS_AVAILABLE).setMayBeEmpty(true);
            if (appName != null) {
                request.setAppNamePattern(appName).setMatchType(PatternMatchType.PMT_MATCH_EXACT);
            }
            return AppList.answer(state, request, caller.permissions(), server.partitions, nowMs)
                    .getInfos();
        }

        @Override
        public QueryConfigResponse config(AppInfo app) {
            return RoutingQuery.answer(
                    state,
                    new QueryConfigRequest().setAppName(app.getAppName()),
                    server.partitions.deadNodes(),
                    server.partitions::isServing);
        }

        @Override
        public QueryBulkLoadResponse load(AppInfo app) {
            return server.loads.query(state, caller, new QueryBulkLoadRequest(app.getAppName()).setWantsSlots(true));
        }

        @Override
        public List<LoadHistoryItem> history(AppInfo app) {
            return LoadHistoryQuery.items(state, app.getAppId(), appName == null ? 1 : LoadHistory.LOADS_MAX, nowMs);
        }

        @Override
        public Optional<BackupItem> checkpoint(AppInfo app) {
            return state.findCheckpointRun(app.getAppId()).map(run -> server.checkpoints.describe(state, run));
        }

        @Override
        public Contents contents(AppInfo info) {
            App app = state.requireApp(info.getAppId());
            return new Contents(
                    DataAge.of(state, app, nowMs).map(DataAge::seconds).orElse(null),
                    ServedData.of(state, app, nowMs)
                            .summarize(state, server.loadDriver.servesClientWrites(app), appName != null),
                    state.checkpointsOf(app.id()).complete().stream()
                            .filter(checkpoint -> checkpoint.damage() == null)
                            .findFirst()
                            .map(checkpoint -> new AppSummary.Backup(
                                    checkpoint.epoch(),
                                    checkpoint.atMs(),
                                    checkpoint.provider() + ":" + checkpoint.root()))
                            .orElse(null));
        }

        @Override
        public int minReplicaCount() {
            return server.minReplicaCount;
        }
    }
}
