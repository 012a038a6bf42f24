package dev.sluice.meta.admin;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.DenyEnv;
import dev.sluice.common.data.StaleReadsEnv;
import dev.sluice.common.rpc.Wire;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import dev.sluice.meta.state.Restores;
import dev.sluice.wire.WireAddress;
import dev.sluice.wire.admin.PartitionConfiguration;
import dev.sluice.wire.admin.QueryConfigRequest;
import dev.sluice.wire.admin.QueryConfigResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Answers a client's query for the partition configurations of an app. */
final class RoutingQuery {
    private RoutingQuery() {}

    /**
     * Returns the requested partitions, or all if none of them exists. An unconfigured partition has ballot 0 and no primary. The primary
     * is also omitted if all members are dead or it is not serving yet, so that clients query again.
     *
     * @param dead the dead nodes
     * @param isServing false for a partition whose primary would reject requests
     */
    static QueryConfigResponse answer(
            MetaState state, QueryConfigRequest request, Set<HostPort> dead, Predicate<Partition> isServing) {
        Optional<App> found = state.findApp(request.getAppName());
        if (found.isEmpty()) {
            return refuse(ErrorCode.ERR_OBJECT_NOT_FOUND);
        }
        App app = found.get();
        List<Partition> all = state.partitionsOf(app.id());
        // Deduplicate, so that a million copies of one index do not inflate the reply.
        Set<Partition> wanted = new LinkedHashSet<>();
        for (int index : request.getPartitionIndices()) {
            if (index >= 0 && index < all.size()) {
                wanted.add(all.get(index));
            }
        }
        List<PartitionConfiguration> partitions = (wanted.isEmpty() ? all : List.copyOf(wanted))
                .stream()
                        .map(partition -> {
                            PartitionConfiguration configuration = toWire(partition, app, dead);
                            return isServing.test(partition)
                                    ? configuration
                                    : configuration.setPrimary(Wire.addressOrNone(null));
                        })
                        .toList();
        QueryConfigResponse response = new QueryConfigResponse()
                .setErr(Wire.error(ErrorCode.ERR_OK))
                .setAppId(app.id())
                .setPartitionCount(app.partitionCount())
                .setIsStateful(true)
                .setPartitions(partitions);
        if (StaleReadsEnv.boundMs(app.envs()) > 0) {
            response.setMembersVersion(membersVersion(all, dead));
            for (Partition partition : wanted.isEmpty() ? all : wanted) {
                HostPort primary = partition.primary();
                if (primary != null && !isServing.test(partition)) {
                    response.putToPendingPrimaries(partition.gpid().partitionIndex(), primary.toString());
                }
            }
        }
        DenyEnv.explain(app.name(), app.envs(), false).ifPresent(response::setWhyNoReads);
        DenyEnv.explain(app.name(), app.envs(), true).ifPresent(response::setWhyNoWrites);
        return Restores.hasFailed(state, app) ? response.setRestoreFailed(true) : response;
    }

    /** Lets a client that asks for one partition notice a change of any. */
    private static long membersVersion(List<Partition> partitions, Set<HostPort> dead) {
        long version = dead.hashCode();
        for (Partition partition : partitions) {
            version = 31 * version + partition.ballot().number();
            version = 31 * version + partition.configuration().members().hashCode();
        }
        return version;
    }

    static QueryConfigResponse refuse(ErrorCode error) {
        return new QueryConfigResponse().setErr(Wire.error(error)).setPartitions(List.of());
    }

    /** A redirect. The leader's address, if known, is sent as the primary of a single partition. */
    static QueryConfigResponse forward(Optional<HostPort> leader) {
        QueryConfigResponse reply = refuse(ErrorCode.ERR_FORWARD_TO_OTHERS);
        leader.ifPresent(address -> reply.setPartitions(List.of(new PartitionConfiguration()
                .setPrimary(Wire.address(address))
                .setSecondaries(List.of())
                .setLastDrops(List.of()))));
        return reply;
    }

    static PartitionConfiguration toWire(Partition partition, App app, Set<HostPort> dead) {
        List<HostPort> members = partition.configuration().members();
        boolean isLost = partition.waitsForElection() || dead.containsAll(members);
        List<WireAddress> drops = new ArrayList<>();
        partition.lastDrops().forEach(drop -> drops.add(Wire.address(drop.node())));
        if (isLost) {
            members.forEach(node -> drops.add(Wire.address(node)));
        }
        return new PartitionConfiguration()
                .setPid(Wire.gpid(partition.gpid()))
                .setBallot(partition.ballot().number())
                .setMaxReplicaCount(app.maxReplicaCount())
                .setPrimary(Wire.addressOrNone(isLost ? null : partition.primary()))
                .setSecondaries(Wire.addresses(isLost ? List.of() : partition.secondaries()))
                .setLastDrops(drops);
    }
}
