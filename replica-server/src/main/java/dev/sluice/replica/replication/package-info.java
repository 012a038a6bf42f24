/**
 * The replication protocol of a partition as a state machine: assigning decrees, prepare, commit, learning and role changes.
 *
 * <p>Nothing here does I/O, starts a thread or reads a clock. Read {@link dev.sluice.replica.replication.Role} first. It handles an event
 * and returns a {@link dev.sluice.replica.replication.Step}: the next role, and the effects that the driver performs in order.
 */
@NullMarked
package dev.sluice.replica.replication;

import org.jspecify.annotations.NullMarked;
