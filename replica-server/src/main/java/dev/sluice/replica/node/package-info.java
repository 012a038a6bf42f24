/**
 * Connects a replica server to the meta leader: the node stream, the lease that its heartbeats renew, and the node's persisted cluster id
 * and incarnation. Read {@link dev.sluice.replica.node.NodeStream} first.
 */
@NullMarked
package dev.sluice.replica.node;

import org.jspecify.annotations.NullMarked;
