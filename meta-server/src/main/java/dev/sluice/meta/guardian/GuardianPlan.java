package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.Configuration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The guardian's decisions for the partitions that it checked.
 *
 * @param configurations the new configurations to commit
 * @param learners the desired learners of each checked partition that needs any, under its current configuration; never journaled
 * @param handingOver the partitions whose primary must hand over under the current configuration; the primaries of all other checked
 *     partitions must serve
 * @param movesEnded the failure reason of each move that ended; an empty string on success
 * @param waiting a human-readable reason for each unhealthy partition
 * @param keptUntilMs recently removed members that may return, and the Unix time until which each is not replaced
 * @param againAtMs the Unix time at which to plan again even without an event
 */
public record GuardianPlan(
        List<Configuration> configurations,
        Map<Gpid, List<HostPort>> learners,
        Set<Gpid> handingOver,
        Map<Gpid, String> movesEnded,
        Map<Gpid, String> waiting,
        Map<Gpid, Map<HostPort, Long>> keptUntilMs,
        OptionalLong againAtMs) {
    /** A plan that changes no configuration and cancels all handovers. */
    public static GuardianPlan nothing(Map<Gpid, List<HostPort>> learners) {
        return new GuardianPlan(List.of(), learners, Set.of(), Map.of(), Map.of(), Map.of(), OptionalLong.empty());
    }
}
