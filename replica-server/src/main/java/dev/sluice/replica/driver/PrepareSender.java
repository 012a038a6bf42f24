package dev.sluice.replica.driver;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.time.Clock;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.LinkState;
import dev.sluice.replica.replication.PrepareLink;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.wire.internal.PrepareReply;
import dev.sluice.wire.internal.PrepareRequest;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Sends the prepares of all replicas of a server, and keeps a {@link PrepareLink} for each other server. Thread-safe. */
public final class PrepareSender {
    /** The errors of the other server, which has received the prepare. */
    private static final Set<ErrorCode> REFUSALS =
            Set.of(ErrorCode.ERR_OBJECT_NOT_FOUND, ErrorCode.ERR_INVALID_STATE, ErrorCode.ERR_DISK_INSUFFICIENT);

    private final RpcClient rpc;
    private final Map<HostPort, PrepareLink> links = new ConcurrentHashMap<>();

    public PrepareSender(RpcClient rpc) {
        this.rpc = rpc;
    }

    LinkState state(HostPort server) {
        return link(server).state();
    }

    CompletableFuture<PrepareReply> send(Gpid gpid, Effect.Send effect, long timeoutMs, Clock clock) {
        PrepareRequest request = GroupMessages.request(gpid, effect.prepare());
        PrepareLink link = link(effect.to());
        PrepareLink.Sent sent = link.onSent(effect.prepare().bytes(), clock.nowMs());
        RequestHeader header = RequestHeader.toPartition(gpid, (int) (timeoutMs + sent.transferMsMax()), 0);
        return rpc.call(effect.to(), InternalRpcs.PREPARE, header, request).whenComplete((reply, failure) -> {
            if (reply != null || (failure instanceof RpcException known && REFUSALS.contains(known.error()))) {
                link.onAnswered(sent, clock.nowMs());
            } else {
                link.onFailed(sent, clock.nowMs());
            }
        });
    }

    private PrepareLink link(HostPort server) {
        return links.computeIfAbsent(server, any -> new PrepareLink());
    }
}
