package dev.sluice.client;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.MetaLeaderDiscovery;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.EventLoop;
import dev.sluice.wire.WireErrorCode;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryConfigResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.thrift.TBase;
import org.jspecify.annotations.Nullable;

/**
 * Finds the meta leader and sends requests to it, retrying until a leader replies or the deadline passes.
 *
 * <p>An unreachable server is skipped for the next in the list. A follower names the leader only in its reply to a configuration query, so
 * one is sent after any other request is redirected. An unknown leader is added to the list, so any one server suffices to discover the
 * group. While a server does not respond, the others are asked for the leader. The member list is refreshed periodically.
 */
final class MetaGroup {
    /** The interval at which an active client refreshes the member list. */
    private static final long LEARN_MS = 60_000;

    /** The attempt timeout multiplier of {@code callUntilServed}. It is bounded because it delays detecting a dead leader. */
    private static final int SERVED_TIMES = 3;

    private final RpcClient rpc;
    private final EventLoop loop;
    private final Pauses pauses;
    private final ClientOptions options;
    private volatile List<HostPort> servers;
    private volatile long learnedMs;
    private volatile HostPort leader;

    MetaGroup(List<HostPort> servers, RpcClient rpc, EventLoop loop, Pauses pauses, ClientOptions options) {
        if (servers.isEmpty()) {
            throw new IllegalArgumentException("the list of meta servers is empty: expected host:port,...");
        }
        this.rpc = rpc;
        this.loop = loop;
        this.pauses = pauses;
        this.options = options;
        this.servers = List.copyOf(servers);
        this.learnedMs = loop.nowMs();
        this.leader = servers.get(0);
    }

    List<HostPort> servers() {
        return servers;
    }

    /** Sends an idempotent request, with retries. */
    <Q extends TBase<?, ?>, R extends TBase<?, ?>> CompletableFuture<R> call(
            String what, Rpc<Q, R> code, Q request, Function<R, WireErrorCode> errorOf) {
        return new Call<>(what, code, request, errorOf, true, options.attemptTimeoutMs()).start();
    }

    /** Like {@code call} with a longer attempt timeout, for requests that are answered only after the change is in effect for clients. */
    <Q extends TBase<?, ?>, R extends TBase<?, ?>> CompletableFuture<R> callUntilServed(
            String what, Rpc<Q, R> code, Q request, Function<R, WireErrorCode> errorOf) {
        return new Call<>(what, code, request, errorOf, true, (int)
                        Math.min((long) SERVED_TIMES * options.attemptTimeoutMs(), options.adminTimeoutMs()))
                .start();
    }

    /** Sends a non-idempotent request. Finds the leader first, and does not retry if the request then times out or the connection fails. */
    <Q extends TBase<?, ?>, R extends TBase<?, ?>> CompletableFuture<R> callOnce(
            String what, Rpc<Q, R> code, Q request, Function<R, WireErrorCode> errorOf) {
        return call(what, AdminRpcs.CLUSTER_INFO, new ClusterInfoRequest(), ClusterInfoResponse::getErr)
                .thenCompose(
                        found -> new Call<>(what, code, request, errorOf, false, options.adminTimeoutMs()).start());
    }

    private record Failure(ErrorCode error, String reason) {}

    private static boolean isTimeout(@Nullable Throwable failure) {
        return failure instanceof RpcException known && known.error() == ErrorCode.ERR_TIMEOUT;
    }

    private final class Call<Q extends TBase<?, ?>, R extends TBase<?, ?>> implements Pauses.Paused {
        private final String what;
        private final Rpc<Q, R> code;
        private final Q request;
        private final Function<R, WireErrorCode> errorOf;
        private final boolean harmlessTwice;
        private final int attemptMsMax;
        private final long deadlineMs = loop.nowMs() + options.adminTimeoutMs();
        private final CompletableFuture<R> result = new CompletableFuture<>();
        private final LeaderSearch search = new LeaderSearch();
        private volatile int attempts;
        /** The number of the attempt in flight; 0 between attempts. */
        private int open;
        /** Why the last attempt at each server failed. */
        private final Map<HostPort, Failure> failures = new ConcurrentHashMap<>();

        Call(
                String what,
                Rpc<Q, R> code,
                Q request,
                Function<R, WireErrorCode> errorOf,
                boolean harmlessTwice,
                int attemptMsMax) {
            this.attemptMsMax = attemptMsMax;
            this.what = what;
            this.code = code;
            this.request = request;
            this.errorOf = errorOf;
            this.harmlessTwice = harmlessTwice;
        }

        CompletableFuture<R> start() {
            attempt();
            return result;
        }

        @Override
        public void resume() {
            attempt();
        }

        @Override
        public void onClosed() {
            fail(ErrorCode.ERR_NETWORK_FAILURE, "the client was closed");
        }

        private void attempt() {
            HostPort target = leader;
            int attempt = begin();
            long left = Math.max(1, deadlineMs - loop.nowMs());
            // A non-idempotent request gets all the remaining time, because it will not be retried.
            long timeout = harmlessTwice ? Math.min(left, attemptMsMax) : left;
            boolean isCutShort = harmlessTwice && left < Math.min(attemptMsMax, options.silenceMs());
            RequestHeader header = RequestHeader.toServer((int) timeout);
            CompletableFuture<R> answer = harmlessTwice
                    ? rpc.call(
                            target,
                            code,
                            header,
                            request,
                            options.silenceMs(),
                            () -> probeOtherServers(target, attempt))
                    : rpc.call(target, code, header, request);
            FutureCallbacks.run(answer, (reply, failure) -> {
                if (!end(attempt)) {
                    return;
                }
                Failure earlier = failures.get(target);
                if (reply != null) {
                    onReply(target, reply);
                } else if (isCutShort && earlier != null && isTimeout(failure)) {
                    // The attempt had too little time to say anything about the server.
                    giveUp(earlier);
                } else {
                    onFailure(target, failure);
                }
            });
        }

        private synchronized int begin() {
            attempts = attempts + 1;
            open = attempts;
            return open;
        }

        /** Returns true only for the first caller that ends this attempt. */
        private synchronized boolean end(int attempt) {
            boolean first = open == attempt;
            open = first ? 0 : open;
            return first;
        }

        /** Asks the other servers for the leader. A dead host does not even refuse connections, so this is faster than a timeout. */
        private void probeOtherServers(HostPort silent, int attempt) {
            List<HostPort> others =
                    servers.stream().filter(server -> !server.equals(silent)).toList();
            FutureCallbacks.run(
                    MetaLeaderDiscovery.findLeader(rpc, others, options.attemptTimeoutMs()), (found, failure) -> {
                        if (found != null && found.isPresent() && !found.get().equals(silent) && end(attempt)) {
                            follow(found.get());
                            attempt();
                        }
                    });
        }

        private void onReply(HostPort target, R reply) {
            ErrorCode error = Wire.error(errorOf.apply(reply));
            switch (error) {
                case ERR_FORWARD_TO_OTHERS -> {
                    if (reply instanceof QueryConfigResponse answer) {
                        onFollower(target, MetaLeaderDiscovery.leaderNamedBy(answer));
                    } else {
                        queryLeader(target);
                    }
                }
                case ERR_SERVICE_NOT_ACTIVE -> {
                    // The server may have lost its leadership without noticing yet.
                    skipServer(target);
                    search.onNoLeader(target);
                    retry(target, true, error, target + " is not ready to serve");
                }
                case ERR_UNDER_RECOVERY ->
                    retry(target, true, error, target + " has no data and is waiting for the 'recover' command");
                default -> {
                    learn(reply);
                    result.complete(reply);
                }
            }
        }

        private void queryLeader(HostPort follower) {
            long left = Math.max(1, deadlineMs - loop.nowMs());
            RequestHeader header = RequestHeader.toServer((int) Math.min(left, options.attemptTimeoutMs()));
            QueryConfigRequest anyApp = new QueryConfigRequest().setAppName("").setPartitionIndices(List.of());
            FutureCallbacks.run(
                    rpc.call(follower, AdminRpcs.QUERY_CONFIG, header, anyApp),
                    (reply, failure) -> onFollower(
                            follower, reply == null ? Optional.empty() : MetaLeaderDiscovery.leaderNamedBy(reply)));
        }

        private void onFollower(HostPort target, Optional<HostPort> named) {
            if (named.isPresent()) {
                search.onLeaderNamed();
                follow(named.get());
            } else {
                search.onNoLeader(target);
                skipServer(target);
            }
            // Back off after a full round without a leader: none is elected at the moment.
            boolean wait = named.isEmpty() && attempts % servers.size() == 0;
            retry(target, wait, ErrorCode.ERR_FORWARD_TO_OTHERS, target + " is not the leader");
        }

        private void onFailure(HostPort target, @Nullable Throwable cause) {
            ErrorCode error = cause instanceof RpcException known ? known.error() : ErrorCode.ERR_UNKNOWN;
            if (error == ErrorCode.ERR_ACL_DENY) {
                fail(error, "permission denied; the log of " + target + " shows this client's identity");
                return;
            }
            String reason = target + " did not answer: " + (cause == null ? "unknown" : cause.getMessage());
            skipServer(target);
            search.onSilent(target);
            if (!harmlessTwice) {
                fail(error, reason + "; the request may still have been executed");
            } else if (error == ErrorCode.ERR_HANDLER_NOT_FOUND) {
                fail(error, target + " does not support " + code);
            } else {
                retry(target, attempts % servers.size() == 0, error, reason);
            }
        }

        private void retry(HostPort target, boolean wait, ErrorCode error, String reason) {
            long delayMs = wait ? options.backoffMs(1 + attempts / servers.size()) : 0;
            Failure failure = new Failure(error, reason);
            if (loop.nowMs() + delayMs >= deadlineMs) {
                giveUp(failure);
            } else {
                failures.put(target, failure);
                pauses.pause(delayMs, this);
            }
        }

        private void giveUp(Failure last) {
            fail(last.error(), search.explain(last.reason()) + "; gave up after " + options.adminTimeoutMs() + " ms");
        }

        private void fail(ErrorCode error, String reason) {
            result.completeExceptionally(
                    new ClientException(error, what + " at meta servers " + servers + ": " + reason));
        }
    }

    private synchronized void follow(HostPort named) {
        if (!servers.contains(named)) {
            servers = Stream.concat(servers.stream(), Stream.of(named)).toList();
        }
        leader = named;
    }

    /** Refreshes the member list, which can change while the client runs. */
    private void learn(TBase<?, ?> reply) {
        if (reply instanceof ClusterInfoResponse info) {
            synchronized (this) {
                servers = MetaLeaderDiscovery.learned(info, servers);
            }
            learnedMs = loop.nowMs();
        } else if (loop.nowMs() - learnedMs > LEARN_MS) {
            learnedMs = loop.nowMs();
            var unused =
                    call("cluster info", AdminRpcs.CLUSTER_INFO, new ClusterInfoRequest(), ClusterInfoResponse::getErr);
        }
    }

    /** Advances to the next server in the list, unless another call already did. */
    private void skipServer(HostPort target) {
        if (leader.equals(target)) {
            List<HostPort> known = servers;
            leader = known.get((known.indexOf(target) + 1) % known.size());
        }
    }
}
