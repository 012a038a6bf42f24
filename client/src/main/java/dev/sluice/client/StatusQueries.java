package dev.sluice.client;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.FormatFeature;
import dev.sluice.common.HostPort;
import dev.sluice.common.Internal;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.status.ClusterStatus;
import dev.sluice.common.status.PastLoad;
import dev.sluice.common.status.ServerStatus;
import dev.sluice.common.status.StatusCollector;
import dev.sluice.common.status.StatusSource;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.AppStatus;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.NodeStatus;
import dev.sluice.wire.admin.QueryBackupStatusRequest;
import dev.sluice.wire.admin.QueryConfigResponse;
import dev.sluice.wire.admin.QueryPlacementRequest;
import dev.sluice.wire.admin.QueryPlacementResponse;
import dev.sluice.wire.admin.QueryStatusRequest;
import dev.sluice.wire.admin.QueryStatusResponse;
import dev.sluice.wire.bulkload.LoadHistoryItem;
import dev.sluice.wire.bulkload.QueryBulkLoadRequest;
import dev.sluice.wire.bulkload.QueryBulkLoadResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Asks for the status of a cluster. Internal: it is public for the shell only. Calls block. */
@Internal
public final class StatusQueries {
    /** Outlasts an election. */
    private static final long PATIENCE_MS = 3_000;

    private static final long PROBE_MS = 2_000;

    private final AdminClient admin;
    private final AdminCalls calls;

    /** Thrown if no meta leader answers. */
    public static final class NoLeaderException extends RuntimeException {
        private final transient Map<HostPort, Optional<ClientException>> servers;

        private NoLeaderException(Map<HostPort, Optional<ClientException>> servers) {
            super("no meta leader answers");
            this.servers = servers;
        }

        /** The known meta servers, each with the reason why it has not answered at all. */
        public Map<HostPort, Optional<ClientException>> servers() {
            return servers;
        }
    }

    public StatusQueries(AdminClient admin) {
        this.admin = admin;
        this.calls = admin.async().loads().calls();
    }

    /** Asks for one app, or with null for all. The status has no app if the user may see none of this name. */
    public ClusterStatus query(@Nullable String app) {
        CompletableFuture<QueryStatusResponse> reply = calls.call(
                "query the status",
                AdminRpcs.QUERY_STATUS,
                new QueryStatusRequest().setAppName(app),
                QueryStatusResponse::getErr,
                AdminCalls::noHint);
        ErrorCode error = reply.handle((answer, failure) -> failure == null
                        ? ErrorCode.ERR_OK
                        : ClientException.of(failure).error())
                .completeOnTimeout(ErrorCode.ERR_TIMEOUT, PATIENCE_MS, TimeUnit.MILLISECONDS)
                .join();
        if (error != ErrorCode.ERR_OK && error != ErrorCode.ERR_HANDLER_NOT_FOUND) {
            requireLeader();
        }
        try {
            return ClusterStatus.parse(ClientException.await(reply).getJson());
        } catch (ClientException e) {
            if (e.error() != ErrorCode.ERR_HANDLER_NOT_FOUND) {
                throw e;
            }
            return StatusCollector.collect(new EarlierLeader(app));
        }
    }

    /** Returns if a leader answers, which is then merely slow or has another reason to refuse. */
    private void requireLeader() {
        Map<HostPort, CompletableFuture<ClusterInfoResponse>> probes = new LinkedHashMap<>();
        for (HostPort server : calls.metas().servers()) {
            probes.put(server, probe(server));
        }
        Map<HostPort, Optional<ClientException>> servers = new LinkedHashMap<>();
        for (Map.Entry<HostPort, CompletableFuture<ClusterInfoResponse>> probe : probes.entrySet()) {
            try {
                ErrorCode error = Wire.error(probe.getValue().join().getErr());
                if (error != ErrorCode.ERR_FORWARD_TO_OTHERS && error != ErrorCode.ERR_SERVICE_NOT_ACTIVE) {
                    return;
                }
                servers.put(probe.getKey(), Optional.empty());
            } catch (CompletionException e) {
                ClientException failure = e.getCause() instanceof TimeoutException
                        ? new ClientException(ErrorCode.ERR_TIMEOUT, "no answer within " + PROBE_MS / 1000 + " s")
                        : ClientException.of(e);
                if (failure.error() != ErrorCode.ERR_TIMEOUT && failure.error() != ErrorCode.ERR_NETWORK_FAILURE) {
                    throw failure;
                }
                servers.put(probe.getKey(), Optional.of(failure));
            }
        }
        throw new NoLeaderException(servers);
    }

    /** Like {@link AdminClient#loadHistory}, with the inputs. */
    public List<PastLoad> history(String app) {
        return ClientException.await(admin.async().loads().queryHistory(app)).stream()
                .map(PastLoad::of)
                .toList();
    }

    /** The facts that the single queries of a leader up to 0.11.0 give. */
    private final class EarlierLeader implements StatusSource {
        private final @Nullable String appName;
        private final Map<String, String> cluster = admin.clusterInfo();
        private final Optional<Map<HostPort, NodeStatus>> nodes = unless(admin::listNodes, ErrorCode.ERR_ACL_DENY);

        EarlierLeader(@Nullable String appName) {
            this.appName = appName;
        }

        @Override
        public Map<String, String> cluster() {
            return cluster;
        }

        @Override
        public @Nullable String appName() {
            return appName;
        }

        @Override
        public boolean isObserver() {
            return nodes.isPresent();
        }

        @Override
        public List<ClusterStatus.MetaServer> metaServers() {
            List<HostPort> members = SluiceClient.parseServers(cluster.getOrDefault("meta_servers", ""));
            List<CompletableFuture<Boolean>> probes = members.stream()
                    .map(server -> probe(server).handle((reply, failure) -> failure == null))
                    .toList();
            return IntStream.range(0, members.size())
                    .mapToObj(i -> new ClusterStatus.MetaServer(
                            members.get(i).toString(),
                            probes.get(i).join(),
                            members.get(i).toString().equals(cluster.get("primary_meta_server")),
                            false))
                    .toList();
        }

        @Override
        public List<ServerStatus> servers() {
            return nodes.orElse(Map.of()).entrySet().stream()
                    .map(node -> ServerStatus.of(node.getKey().toString(), node.getValue() == NodeStatus.NS_ALIVE))
                    .toList();
        }

        @Override
        public QueryPlacementResponse placement() {
            return unless(
                            () -> ClientException.await(calls.call(
                                    "query the placement",
                                    AdminRpcs.QUERY_PLACEMENT,
                                    new QueryPlacementRequest(),
                                    QueryPlacementResponse::getErr,
                                    AdminCalls::noHint)),
                            ErrorCode.ERR_HANDLER_NOT_FOUND)
                    .orElseGet(QueryPlacementResponse::new);
        }

        @Override
        public List<AppInfo> apps() {
            return unless(() -> admin.listApps(AppStatus.AS_AVAILABLE), ErrorCode.ERR_ACL_DENY)
                    .orElse(List.of())
                    .stream()
                    .filter(app -> appName == null || app.getAppName().equals(appName))
                    .toList();
        }

        @Override
        public QueryConfigResponse config(AppInfo app) {
            return admin.queryConfig(app.getAppName());
        }

        @Override
        public QueryBulkLoadResponse load(AppInfo app) {
            return ClientException.await(admin.async().loads().query(new QueryBulkLoadRequest(app.getAppName())));
        }

        @Override
        public List<LoadHistoryItem> history(AppInfo app) {
            return unless(
                            () -> ClientException.await(admin.async().loads().queryHistory(app.getAppName())),
                            ErrorCode.ERR_HANDLER_NOT_FOUND,
                            ErrorCode.ERR_INVALID_STATE)
                    .orElse(List.of());
        }

        @Override
        public Optional<BackupItem> checkpoint(AppInfo app) {
            // A leader without app checkpoints answers ERR_SERVICE_NOT_ACTIVE, which the client would retry.
            int format = Integer.parseInt(cluster.getOrDefault("format", "1").replaceFirst("\\D.*", ""));
            if (!FormatFeature.APP_CHECKPOINTS.isIn(format)) {
                return Optional.empty();
            }
            return ClientException.await(
                    admin.async().checkpoints().query(app.getAppName(), new QueryBackupStatusRequest(app.getAppId())));
        }
    }

    private CompletableFuture<ClusterInfoResponse> probe(HostPort server) {
        return calls.callServer("query a meta server", server, AdminRpcs.CLUSTER_INFO, new ClusterInfoRequest())
                .orTimeout(PROBE_MS, TimeUnit.MILLISECONDS);
    }

    /** Empty if the query fails with one of the given errors. */
    private static <T> Optional<T> unless(Supplier<T> query, ErrorCode... expected) {
        try {
            return Optional.of(query.get());
        } catch (ClientException e) {
            if (!List.of(expected).contains(e.error())) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
