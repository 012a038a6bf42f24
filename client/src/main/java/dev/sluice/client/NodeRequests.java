package dev.sluice.client;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.MetaLeaderDiscovery;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.WireString;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.CheckStopRequest;
import dev.sluice.wire.admin.CheckStopResponse;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.Command;
import dev.sluice.wire.admin.DrainNodeRequest;
import dev.sluice.wire.admin.DrainNodeResponse;
import dev.sluice.wire.admin.ListNodesRequest;
import dev.sluice.wire.admin.ListNodesResponse;
import dev.sluice.wire.admin.MetaControlRequest;
import dev.sluice.wire.admin.MetaControlResponse;
import dev.sluice.wire.admin.MetaFunctionLevel;
import dev.sluice.wire.admin.NodeStatus;
import dev.sluice.wire.admin.QueryAppInfoRequest;
import dev.sluice.wire.admin.QueryAppInfoResponse;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryDiskInfoRequest;
import dev.sluice.wire.admin.QueryDiskInfoResponse;
import dev.sluice.wire.admin.QueryPlacementRequest;
import dev.sluice.wire.admin.QueryPlacementResponse;
import dev.sluice.wire.admin.QueryReplicaDecreeRequest;
import dev.sluice.wire.admin.QueryReplicaDecreeResponse;
import dev.sluice.wire.admin.QueryReplicaInfoRequest;
import dev.sluice.wire.admin.QueryReplicaInfoResponse;
import dev.sluice.wire.admin.ReplicaInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Sends the requests of {@link AsyncAdminClient} about the cluster and single servers. */
record NodeRequests(AdminCalls calls) {
    CompletableFuture<Map<HostPort, NodeStatus>> listNodes() {
        return calls.call(
                        "list nodes",
                        AdminRpcs.LIST_NODES,
                        new ListNodesRequest(),
                        ListNodesResponse::getErr,
                        AdminCalls::noHint)
                .thenApply(reply -> {
                    Map<HostPort, NodeStatus> nodes = new TreeMap<>();
                    reply.getInfos()
                            .forEach(node -> Wire.find(node.getNode(), node.getHpNode())
                                    .ifPresent(address -> nodes.put(address, node.getStatus())));
                    return nodes;
                });
    }

    CompletableFuture<PlacementStatus> placement() {
        return calls.call(
                        "query placement",
                        AdminRpcs.QUERY_PLACEMENT,
                        new QueryPlacementRequest(),
                        QueryPlacementResponse::getErr,
                        AdminCalls::noHint)
                .thenApply(PlacementStatus::of);
    }

    CompletableFuture<Void> setDrain(String what, DrainNodeRequest request) {
        return calls.call(
                        what,
                        AdminRpcs.DRAIN_NODE,
                        request,
                        DrainNodeResponse::getErr,
                        DrainNodeResponse::getHintMessage)
                .thenAccept(reply -> {});
    }

    CompletableFuture<StopSafety> checkStop(List<HostPort> servers, List<String> racks) {
        return calls.call(
                        "check stop",
                        AdminRpcs.CHECK_STOP,
                        new CheckStopRequest(
                                servers.stream().map(HostPort::toString).toList(), List.copyOf(racks)),
                        CheckStopResponse::getErr,
                        CheckStopResponse::getHintMessage)
                .thenApply(StopSafety::of);
    }

    CompletableFuture<Optional<HostPort>> leaderFollowedBy(HostPort server) {
        QueryConfigRequest anyApp = new QueryConfigRequest().setAppName("").setPartitionIndices(List.of());
        return calls.callServer("leader of " + server, server, AdminRpcs.QUERY_CONFIG, anyApp)
                .thenApply(MetaLeaderDiscovery::leaderNamedBy);
    }

    CompletableFuture<Map<String, String>> clusterInfo() {
        return calls.call(
                        "cluster info",
                        AdminRpcs.CLUSTER_INFO,
                        new ClusterInfoRequest(),
                        ClusterInfoResponse::getErr,
                        AdminCalls::noHint)
                .thenApply(reply -> {
                    Map<String, String> info = new LinkedHashMap<>();
                    for (int i = 0; i < Math.min(reply.getKeysSize(), reply.getValuesSize()); i++) {
                        info.put(reply.getKeys().get(i), reply.getValues().get(i));
                    }
                    return info;
                });
    }

    CompletableFuture<MetaFunctionLevel> controlMeta(MetaFunctionLevel level) {
        return calls.call(
                        "meta level",
                        AdminRpcs.CONTROL_META,
                        new MetaControlRequest().setLevel(level),
                        MetaControlResponse::getErr,
                        AdminCalls::noHint)
                .thenApply(MetaControlResponse::getOldLevel);
    }

    CompletableFuture<String> remoteCommand(HostPort server, String command, List<String> arguments) {
        return calls.callServer(
                        "remote command " + command + " on " + server,
                        server,
                        AdminRpcs.REMOTE_COMMAND,
                        new Command().setCmd(command).setArguments(List.copyOf(arguments)))
                .thenApply(WireString::text);
    }

    CompletableFuture<QueryDiskInfoResponse> diskInfo(HostPort server, String app) {
        return calls.callServer(
                "disk info of " + server,
                server,
                AdminRpcs.QUERY_DISK_INFO,
                new QueryDiskInfoRequest().setAppName(app),
                QueryDiskInfoResponse::getErr);
    }

    CompletableFuture<List<ReplicaInfo>> replicaInfo(HostPort server, boolean testDisks) {
        return calls.callServer(
                        "replica info of " + server,
                        server,
                        AdminRpcs.QUERY_REPLICA_INFO,
                        testDisks ? new QueryReplicaInfoRequest().setTestDisks(true) : new QueryReplicaInfoRequest(),
                        QueryReplicaInfoResponse::getErr)
                .thenApply(QueryReplicaInfoResponse::getReplicas);
    }

    CompletableFuture<List<AppInfo>> appInfo(HostPort server) {
        return calls.callServer(
                        "app info of " + server,
                        server,
                        AdminRpcs.QUERY_APP_INFO,
                        new QueryAppInfoRequest(),
                        QueryAppInfoResponse::getErr)
                .thenApply(QueryAppInfoResponse::getApps);
    }

    CompletableFuture<Long> replicaDecree(HostPort server, Gpid gpid) {
        return calls.callServer(
                        "decree of " + gpid + " on " + server,
                        server,
                        AdminRpcs.QUERY_REPLICA_DECREE,
                        new QueryReplicaDecreeRequest().setPid(Wire.gpid(gpid)),
                        QueryReplicaDecreeResponse::getErr)
                .thenApply(QueryReplicaDecreeResponse::getLastDecree);
    }
}
