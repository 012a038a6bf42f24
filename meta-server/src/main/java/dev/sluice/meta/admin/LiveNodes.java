package dev.sluice.meta.admin;

import dev.sluice.common.HostPort;
import java.util.List;

/** The leader's current view of which replica servers are alive. Must be thread-safe and must not block. */
@FunctionalInterface
public interface LiveNodes {
    /** A replica server that has registered. */
    record LiveNode(HostPort address, boolean alive, boolean draining) {}

    /** All registered nodes, alive or not. */
    List<LiveNode> nodes();

    /** How many nodes can take new replicas: those that are alive and not draining. */
    default int aliveCount() {
        return (int) nodes().stream()
                .filter(node -> node.alive() && !node.draining())
                .count();
    }
}
