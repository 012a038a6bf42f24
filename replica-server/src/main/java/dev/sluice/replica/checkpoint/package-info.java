/** Uploads a partition's rows for an app checkpoint. Read {@link dev.sluice.replica.checkpoint.PartitionCheckpoint} first. */
@NullMarked
package dev.sluice.replica.checkpoint;

import org.jspecify.annotations.NullMarked;
