/**
 * The background work of a replica: removing expired rows, dropping old generations, scrubbing, and scheduling compactions
 * and app checkpoints.
 *
 * <p>Read {@link dev.sluice.replica.upkeep.ReplicaMaintenance} first.
 */
@NullMarked
package dev.sluice.replica.upkeep;

import org.jspecify.annotations.NullMarked;
