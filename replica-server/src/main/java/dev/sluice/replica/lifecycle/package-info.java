/**
 * The lifecycle of a server's replicas: discovering them on disk, opening, creating, handling damaged ones, removing, and deleting their
 * directories after a delay. This state is confined to the server's control loop.
 *
 * <p>Read {@link dev.sluice.replica.lifecycle.Replicas} first.
 */
@NullMarked
package dev.sluice.replica.lifecycle;

import org.jspecify.annotations.NullMarked;
