package dev.sluice.replica.replication;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.LogPosition;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a partition, as assigned by the meta leader.
 *
 * @param ballot configuration version; only increases
 * @param primary null if there is none
 * @param secondaries the other members
 * @param signatures by learner; the leader issues a new one each time it makes a node a learner, which invalidates earlier reports about it
 * @param minReplicaCount minimum number of members for a write
 * @param sequence orders the leader's directives within one ballot; older directives are ignored
 * @param handOver the primary must stop serving and report that, because another member is about to replace it
 * @param commitLimit the last mutation that may be committed, while former members are eligible to replace the primary or the
 *     partition is suspended; otherwise null
 */
public record Configuration(
        Ballot ballot,
        @Nullable HostPort primary,
        List<HostPort> secondaries,
        Map<HostPort, Long> signatures,
        int minReplicaCount,
        long sequence,
        boolean handOver,
        @Nullable LogPosition commitLimit) {
    /** The configuration of a replica that has not received a directive yet. */
    public static final Configuration NONE = new Configuration(Ballot.NONE, null, List.of(), List.of(), 1);

    public Configuration {
        secondaries = List.copyOf(secondaries);
        signatures = Collections.unmodifiableMap(new LinkedHashMap<>(signatures));
    }

    /** Creates a configuration without a handover, in which all learners have signature 0. */
    public Configuration(
            Ballot ballot,
            @Nullable HostPort primary,
            List<HostPort> secondaries,
            List<HostPort> learners,
            int minReplicaCount) {
        this(ballot, primary, secondaries, withZeroSignatures(learners), minReplicaCount, 0, false, null);
    }

    private static Map<HostPort, Long> withZeroSignatures(List<HostPort> learners) {
        Map<HostPort, Long> signatures = new LinkedHashMap<>();
        learners.forEach(node -> signatures.put(node, 0L));
        return signatures;
    }

    /** The nodes that are catching up from the primary. They are not members. */
    public List<HostPort> learners() {
        return List.copyOf(signatures.keySet());
    }

    boolean isLearner(HostPort node, long signature) {
        Long known = signatures.get(node);
        return known != null && known == signature;
    }

    /** Returns a configuration with the same ballot and no members or learners. */
    public Configuration withoutReplicas() {
        return new Configuration(ballot, null, List.of(), Map.of(), minReplicaCount, sequence, false, null);
    }

    /** True if the members are too few for a write. */
    public boolean lacksMembers() {
        return memberCount() < minReplicaCount;
    }

    /** Counts the primary, if any, and the secondaries. */
    public int memberCount() {
        return secondaries.size() + (primary == null ? 0 : 1);
    }
}
