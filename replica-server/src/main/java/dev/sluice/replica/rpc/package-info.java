/**
 * Encodes the messages that the members of a partition exchange, and delivers replies to a replica's event loop.
 *
 * <p>Read {@link dev.sluice.replica.rpc.GroupMessages} first.
 */
@NullMarked
package dev.sluice.replica.rpc;

import org.jspecify.annotations.NullMarked;
