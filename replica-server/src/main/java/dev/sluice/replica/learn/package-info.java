/**
 * Learning: how a replica catches up with its primary. The learner receives the tail of the log, or a RocksDB checkpoint that
 * is transferred in checksummed chunks, resumed after an interruption, and fsynced before it is installed.
 *
 * <p>Read {@link dev.sluice.replica.learn.LearnRequester} (the learner's side) first, then
 * {@link dev.sluice.replica.learn.LearnResponder} (the primary's side).
 */
@NullMarked
package dev.sluice.replica.learn;

import org.jspecify.annotations.NullMarked;
