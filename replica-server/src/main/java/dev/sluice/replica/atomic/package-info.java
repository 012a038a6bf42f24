/**
 * The read-modify-write operations incr, check_and_set and check_and_mutate. The primary evaluates them once and replicates the resulting
 * rows. Nothing here does I/O or reads a clock. Read {@link dev.sluice.replica.atomic.AtomicWrite} first.
 */
@NullMarked
package dev.sluice.replica.atomic;

import org.jspecify.annotations.NullMarked;
