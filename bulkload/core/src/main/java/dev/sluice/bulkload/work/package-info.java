/**
 * Threads, CPU limits and cancellation for long-running work.
 *
 * <p>Start with {@link StopSignal}, which downloads, verification and builds poll often enough to stop within a second. The work of loads
 * runs on {@link LoadThreads}.
 */
@NullMarked
package dev.sluice.bulkload.work;

import org.jspecify.annotations.NullMarked;
