/**
 * Computes a node's transfer rate limit so that transfers do not slow down client reads. Start with {@link
 * dev.sluice.bulkload.throttle.AdaptiveLimit}.
 *
 * <p>This package does no I/O, starts no threads and reads no clock; the replica server passes in the time and the measurements. {@link
 * dev.sluice.bulkload.transfer.TransferThrottle} enforces the limit.
 */
@NullMarked
package dev.sluice.bulkload.throttle;

import org.jspecify.annotations.NullMarked;
