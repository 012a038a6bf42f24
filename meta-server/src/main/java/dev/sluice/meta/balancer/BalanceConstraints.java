package dev.sluice.meta.balancer;

import dev.sluice.common.Gpid;
import dev.sluice.meta.guardian.Move;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The constraints on one run of the balancer.
 *
 * @param moves the moves in progress; they are treated as completed and count toward {@code movesMax}
 * @param held selects the partitions that must not move now
 * @param movesMax the maximum number of concurrent moves
 * @param onlyPrimaries only switch primaries, never copy replicas
 * @param inTurn move the partitions of one app at a time
 */
public record BalanceConstraints(
        Map<Gpid, Move> moves, Predicate<Gpid> held, int movesMax, boolean onlyPrimaries, boolean inTurn) {
    /** True if a partition of the app may start moving in addition to the planned moves. */
    boolean isTurnOf(int appId, Map<Gpid, Move> planned) {
        return !inTurn
                || (moves.isEmpty() && planned.isEmpty())
                || Stream.of(moves, planned)
                        .flatMap(moving -> moving.keySet().stream())
                        .anyMatch(gpid -> gpid.appId() == appId);
    }
}
