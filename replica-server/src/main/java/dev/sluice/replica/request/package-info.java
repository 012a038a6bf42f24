/**
 * Handles client requests. Writes become rows that the primary replicates; reads check the lease after reading the value. Read {@link
 * dev.sluice.replica.request.ClientHandlers} first.
 */
@NullMarked
package dev.sluice.replica.request;

import org.jspecify.annotations.NullMarked;
