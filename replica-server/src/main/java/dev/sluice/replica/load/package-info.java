/**
 * Drives the loads of a node's replicas by performing the effects that {@link dev.sluice.bulkload.load} decides. Read {@link
 * dev.sluice.replica.load.MemberDriver} first.
 *
 * <p>Load state is confined to the replica's event loop; blocking I/O runs on a small pool. Only the files on disk survive a restart.
 */
@NullMarked
package dev.sluice.replica.load;

import org.jspecify.annotations.NullMarked;
