/**
 * Checkpoints of apps, and apps that are restored from them. The leader chooses a secondary of each partition, which writes the
 * rows; when all have, the description makes their files a file set. A restore is a new app and a load of such a set.
 */
@NullMarked
package dev.sluice.meta.checkpoint;

import org.jspecify.annotations.NullMarked;
