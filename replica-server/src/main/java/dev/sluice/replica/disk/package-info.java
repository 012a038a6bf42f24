/**
 * The data directories of a node: their health, their free space and the placement of new replicas. Read {@link
 * dev.sluice.replica.disk.DataDirectories} first.
 */
@NullMarked
package dev.sluice.replica.disk;

import org.jspecify.annotations.NullMarked;
