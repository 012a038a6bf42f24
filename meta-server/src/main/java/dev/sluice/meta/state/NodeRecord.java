package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.sluice.common.HostPort;

/** Journal records about replica servers. */
public sealed interface NodeRecord extends MetaRecord {
    /**
     * Accepts a new incarnation of a replica server, after possible data loss by the previous one has been handled. {@link Node#NO_RUN}
     * forgets the node. Every release replays that to the same state, but older releases keep listing the node as dead.
     */
    @JsonTypeName("node_registered")
    record NodeRegistered(HostPort address, long incarnation, long atMs) implements NodeRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            return state.withNode(new Node(address, incarnation, atMs));
        }
    }
}
