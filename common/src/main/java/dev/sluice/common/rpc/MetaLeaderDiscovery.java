package dev.sluice.common.rpc;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryConfigResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Discovery of the meta group's leader and members, for clients and replica servers. */
public final class MetaLeaderDiscovery {
    private static final String MEMBERS = "meta_servers";

    private MetaLeaderDiscovery() {}

    /**
     * Asks all servers for the leader in parallel, so that a dead one causes no delay. Empty if none knows a leader; never fails.
     *
     * @param answerMs the timeout of each request
     */
    public static CompletableFuture<Optional<HostPort>> findLeader(
            RpcClient rpc, Collection<HostPort> servers, int answerMs) {
        CompletableFuture<Optional<HostPort>> found = new CompletableFuture<>();
        QueryConfigRequest anyApp = new QueryConfigRequest().setAppName("").setPartitionIndices(List.of());
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (HostPort server : servers) {
            answers.add(rpc.call(server, AdminRpcs.QUERY_CONFIG, RequestHeader.toServer(answerMs), anyApp)
                    .handle((reply, failure) -> reply == null ? Optional.<HostPort>empty() : leaderBy(server, reply))
                    .thenAccept(leader -> {
                        if (leader.isPresent()) {
                            found.complete(leader);
                        }
                    }));
        }
        var unused = CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenRun(() -> found.complete(Optional.empty()));
        return found;
    }

    /** Returns the leader named in a follower's reply, if any. */
    public static Optional<HostPort> leaderNamedBy(QueryConfigResponse reply) {
        return Wire.error(reply.getErr()) == ErrorCode.ERR_FORWARD_TO_OTHERS
                        && !reply.getPartitions().isEmpty()
                ? Wire.find(reply.getPartitions().get(0).getPrimary())
                : Optional.empty();
    }

    /** Returns the members that the leader reported, followed by any other previously known servers. */
    public static List<HostPort> learned(ClusterInfoResponse answer, List<HostPort> known) {
        int at = answer.getKeys().indexOf(MEMBERS);
        if (at < 0 || at >= answer.getValuesSize() || answer.getValues().get(at).isEmpty()) {
            return known;
        }
        Set<HostPort> all = new LinkedHashSet<>();
        for (String member : answer.getValues().get(at).split(",", -1)) {
            all.add(HostPort.parse(member));
        }
        all.addAll(known);
        return List.copyOf(all);
    }

    private static Optional<HostPort> leaderBy(HostPort server, QueryConfigResponse reply) {
        return Wire.error(reply.getErr()) == ErrorCode.ERR_FORWARD_TO_OTHERS
                ? leaderNamedBy(reply)
                : Optional.of(server);
    }
}
