/**
 * Runs one open replica: performs the effects of {@link dev.sluice.replica.replication}, connects storage, learning and upkeep,
 * reports to the meta leader, and lets loads hook in.
 *
 * <p>The state of a replica belongs to one event loop. Disk I/O runs on a pool and comes back as an event.
 *
 * <p>Read {@link dev.sluice.replica.driver.Replica} first.
 */
@NullMarked
package dev.sluice.replica.driver;

import org.jspecify.annotations.NullMarked;
