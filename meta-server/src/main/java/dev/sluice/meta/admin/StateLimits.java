package dev.sluice.meta.admin;

import dev.sluice.meta.state.App;
import dev.sluice.meta.state.MetaState;
import io.netty.buffer.ByteBufUtil;
import java.util.Map;
import java.util.Optional;

/** Bounds how far admin requests can grow the meta state. Dropped apps count until they expire. */
public final class StateLimits {
    /** A replica server registers with one message that has the envs of every replica; this is half of the largest message. */
    private static final long ENV_BYTES_PER_NODE_MAX = 32L << 20;

    /** The object overhead of one env, in addition to its name and value. */
    private static final int ENV_ENTRY_BYTES = 100;

    /** The heap per partition: its state, the leader's view of its replicas, and headroom for garbage. */
    private static final int PARTITION_HEAP_BYTES = 2 << 10;

    /** An app takes as much heap as this many partitions. */
    private static final int PARTITIONS_PER_APP = 8;

    private StateLimits() {}

    /** Why the cluster cannot take another app; empty if it can. */
    static Optional<String> findProblemOfNewApp(
            MetaState state, int partitions, int replicas, Map<String, String> envs, long heapBytes) {
        long existing = state.apps().stream().mapToLong(App::partitionCount).sum();
        long max = heapBytes / PARTITION_HEAP_BYTES - (state.apps().size() + 1L) * PARTITIONS_PER_APP;
        if (existing + partitions > max) {
            return Optional.of("the cluster would have " + (existing + partitions)
                    + " partitions, including those of dropped apps, above the limit of " + max
                    + " for the meta server's heap; use fewer partitions, or give the meta servers a larger heap");
        }
        return findEnvProblem(state, envBytes(envs) * replicasPerNode(state, partitions, replicas));
    }

    /** Why the app cannot have these envs instead of its current ones; empty if it can. Envs may always shrink. */
    public static Optional<String> findProblemOfEnvs(MetaState state, App app, Map<String, String> envs) {
        return findEnvProblem(state, (envBytes(envs) - envBytes(app.envs())) * replicasPerNode(state, app));
    }

    private static Optional<String> findEnvProblem(MetaState state, long addedBytes) {
        if (addedBytes <= 0) {
            return Optional.empty();
        }
        long bytes = addedBytes
                + state.apps().stream()
                        .mapToLong(app -> envBytes(app.envs()) * replicasPerNode(state, app))
                        .sum();
        return bytes <= ENV_BYTES_PER_NODE_MAX
                ? Optional.empty()
                : Optional.of("the envs of all apps, including dropped apps, would take " + bytes
                        + " bytes on each replica server, above the limit of " + ENV_BYTES_PER_NODE_MAX
                        + " bytes; every replica has a copy of its app's envs, so shorten or delete envs");
    }

    private static long replicasPerNode(MetaState state, App app) {
        return replicasPerNode(state, app.partitionCount(), app.maxReplicaCount());
    }

    /** Assumes an even spread, and rounds up. */
    private static long replicasPerNode(MetaState state, int partitions, int replicas) {
        long nodes = Math.max(1, Math.max(replicas, state.nodes().size()));
        return ((long) partitions * replicas + nodes - 1) / nodes;
    }

    private static long envBytes(Map<String, String> envs) {
        long bytes = 0;
        for (Map.Entry<String, String> env : envs.entrySet()) {
            bytes += ENV_ENTRY_BYTES + ByteBufUtil.utf8Bytes(env.getKey()) + ByteBufUtil.utf8Bytes(env.getValue());
        }
        return bytes;
    }
}
