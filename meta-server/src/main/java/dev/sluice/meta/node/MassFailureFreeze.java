package dev.sluice.meta.node;

import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.NodeLiveness;
import dev.sluice.meta.state.FunctionLevel;
import dev.sluice.meta.state.MetaState;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Suspends repair and balancing while too few replica servers are alive. A mass failure usually means a network or power outage, and
 * re-replication would only overload the surviving servers. Thread-safe.
 *
 * @param standings the status of all registered nodes
 * @param livePercentMin the cluster freezes if a smaller percentage of nodes is not dead; 0 disables the freeze
 */
public record MassFailureFreeze(Supplier<Map<HostPort, NodeLiveness>> standings, IntSupplier livePercentMin) {
    /** The meta level set by the operator, capped at {@code FREEZED} while too few nodes are alive. */
    public FunctionLevel level(MetaState state) {
        FunctionLevel set = state.functionLevel();
        return set.compareTo(FunctionLevel.FREEZED) > 0 && isOn() ? FunctionLevel.FREEZED : set;
    }

    /** True while too few nodes are alive. */
    boolean isOn() {
        return areTooFew((node, standing) -> standing != NodeLiveness.DEAD);
    }

    /** True if too few nodes would be alive once these have stopped, and those that are silent now have been declared dead. */
    public boolean wouldBeOnWithout(Set<HostPort> stopping) {
        return areTooFew((node, standing) ->
                standing != NodeLiveness.DEAD && standing != NodeLiveness.SILENT && !stopping.contains(node));
    }

    private boolean areTooFew(BiPredicate<HostPort, NodeLiveness> isAlive) {
        int percentMin = livePercentMin.getAsInt();
        if (percentMin == 0) {
            return false;
        }
        Map<HostPort, NodeLiveness> known = standings.get();
        long live = known.entrySet().stream()
                .filter(node -> isAlive.test(node.getKey(), node.getValue()))
                .count();
        return live * 100 < (long) percentMin * known.size();
    }
}
