/**
 * Decides partition membership: initial assignment, failover, removals and learners. Start with {@link dev.sluice.meta.guardian.Guardian}.
 *
 * <p>Pure functions from the state and the node view to the next configurations. Nothing here does I/O, starts a thread, reads a clock or
 * draws a random number.
 */
@NullMarked
package dev.sluice.meta.guardian;

import org.jspecify.annotations.NullMarked;
