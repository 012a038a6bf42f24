/**
 * Schedules manual and automatic compactions, limits their concurrency and tracks their progress. The engine does the actual work. Read
 * {@link dev.sluice.replica.compaction.ManualCompaction} first.
 */
@NullMarked
package dev.sluice.replica.compaction;

import org.jspecify.annotations.NullMarked;
