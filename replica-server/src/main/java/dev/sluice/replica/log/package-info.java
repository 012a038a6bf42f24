/**
 * The write-ahead log of one replica: segments of checksummed records, with batched appends and truncation of torn tails. Read {@link
 * dev.sluice.replica.log.MutationLog} first.
 */
@NullMarked
package dev.sluice.replica.log;

import org.jspecify.annotations.NullMarked;
