/**
 * Runs one open replica: performs the effects of {@link dev.sluice.replica.replication}, connects storage, learning and background
 * maintenance, reports to the meta leader, and connects the load code.
 *
 * <p>The state of a replica is confined to one event loop. Disk I/O runs on a pool and completes as an event.
 *
 * <p>Read {@link dev.sluice.replica.driver.Replica} first.
 */
@NullMarked
package dev.sluice.replica.driver;

import org.jspecify.annotations.NullMarked;
