package dev.sluice.meta.admin;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.meta.recovery.ClusterRecovery;
import dev.sluice.wire.admin.StartRecoveryRequest;
import dev.sluice.wire.admin.StartRecoveryResponse;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles the request to rebuild a cluster from its replica servers. Allowed once, on a meta server started in recovery mode. A recovery
 * may outlast the client's timeout, so a repeated request joins the first instead of being refused.
 */
final class ClusterRecoveryCommand {
    /** How long a request with an id waits before it is told to ask again. */
    private static final long ANSWER_MS = 1_000;

    private static final int REMEMBERED_MAX = 16;

    private final @Nullable ClusterRecovery recovery;
    private final Map<StartRecoveryRequest, CompletableFuture<StartRecoveryResponse>> started = new HashMap<>();

    /** {@code recovery} is null unless this server was started in recovery mode. */
    ClusterRecoveryCommand(@Nullable ClusterRecovery recovery) {
        this.recovery = recovery;
    }

    synchronized CompletableFuture<StartRecoveryResponse> start(StartRecoveryRequest request) {
        if (recovery == null) {
            return CompletableFuture.completedFuture(
                    reply(ErrorCode.ERR_SERVICE_ALREADY_RUNNING, ClusterRecovery.NOT_LOST));
        }
        Set<HostPort> nodes = new LinkedHashSet<>();
        request.getRecoveryNodes().forEach(node -> Wire.find(node).ifPresent(nodes::add));
        if (nodes.isEmpty()) {
            return CompletableFuture.completedFuture(
                    reply(ErrorCode.ERR_INVALID_PARAMETERS, "no replica servers were specified"));
        }
        CompletableFuture<StartRecoveryResponse> answer = started.get(request);
        // Without an id, a request that equals an answered one is a new request.
        if (answer == null || answer.isCompletedExceptionally() || (answer.isDone() && !request.isSetRequestId())) {
            if (started.size() >= REMEMBERED_MAX) {
                started.values().removeIf(CompletableFuture::isDone);
            }
            answer = recovery.run(new ClusterRecovery.Request(
                            nodes, request.isSkipBadNodes(), request.isSkipLostPartitions(), request.getBackup()))
                    .thenApply(result -> reply(result.error(), result.hint()));
            started.put(request, answer);
        }
        return request.isSetRequestId()
                ? answer.copy()
                        .completeOnTimeout(
                                reply(ErrorCode.ERR_BUSY, "the recovery is in progress"),
                                ANSWER_MS,
                                TimeUnit.MILLISECONDS)
                : answer;
    }

    static StartRecoveryResponse refuse(ErrorCode error) {
        return reply(error, "");
    }

    private static StartRecoveryResponse reply(ErrorCode error, String hint) {
        return new StartRecoveryResponse().setErr(Wire.error(error)).setHintMessage(hint);
    }
}
