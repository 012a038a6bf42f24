package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.List;
import java.util.Map;

/**
 * Learners, moves and primary handovers in progress. They are not journaled, so a new leader starts without them.
 *
 * @param learners the learners of each partition, with their signatures
 * @param moves the moves requested by the balancer or an operator
 * @param asked the sequence number of each pending handover request
 */
public record PendingChanges(Map<Gpid, Map<HostPort, Long>> learners, Map<Gpid, Move> moves, Map<Gpid, Long> asked) {
    public static final PendingChanges NONE = new PendingChanges(Map.of(), Map.of(), Map.of());

    List<HostPort> learners(Gpid gpid) {
        return List.copyOf(learners.getOrDefault(gpid, Map.of()).keySet());
    }

    /** True if {@code signature} is the node's current learner signature. */
    boolean isSigned(Gpid gpid, HostPort node, long signature) {
        Long known = learners.getOrDefault(gpid, Map.of()).get(node);
        return known != null && known == signature;
    }
}
