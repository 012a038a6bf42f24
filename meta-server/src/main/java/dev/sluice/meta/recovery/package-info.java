/**
 * Rebuilds the state of a lost meta group from the replica servers' disks.
 *
 * <p>Start with {@link dev.sluice.meta.recovery.MetaStateRebuilder}, a pure function from node reports to journal records. {@link
 * dev.sluice.meta.recovery.NodeDiskCollector} collects the reports that nodes send while they look for a leader.
 */
@NullMarked
package dev.sluice.meta.recovery;

import org.jspecify.annotations.NullMarked;
