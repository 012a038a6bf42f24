/**
 * Copies of kept epochs on a replica's disk, so that they survive a restart. Read {@link dev.sluice.replica.epoch.StoredEpochs}
 * first. Each copy is a separate engine, filled from the replica's snapshot or from another member, and never written afterwards.
 */
@NullMarked
package dev.sluice.replica.epoch;

import org.jspecify.annotations.NullMarked;
