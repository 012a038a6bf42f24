/**
 * Plans the moves that spread replicas and primaries evenly over the nodes. Start with {@link dev.sluice.meta.balancer.Balancer}.
 *
 * <p>A pure function from the state, the node view and the moves in progress to new {@linkplain dev.sluice.meta.guardian.Move moves}, which
 * the guardian executes. Nothing here does I/O, starts a thread, reads a clock or draws a random number.
 */
@NullMarked
package dev.sluice.meta.balancer;

import org.jspecify.annotations.NullMarked;
