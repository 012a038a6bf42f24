/**
 * App checkpoints, with their schedules, retention and restores. Start with {@link dev.sluice.meta.checkpoint.CheckpointDriver}. One member
 * of each partition uploads its rows, and a description then makes the files a file set. A restore is a new app and a load of such a set.
 */
@NullMarked
package dev.sluice.meta.checkpoint;

import org.jspecify.annotations.NullMarked;
