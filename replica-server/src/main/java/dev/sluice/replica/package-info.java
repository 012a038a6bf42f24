/**
 * Assembles, starts and stops a replica server. Only code that starts servers imports this package. Read {@link
 * dev.sluice.replica.ReplicaServer} first.
 */
@NullMarked
package dev.sluice.replica;

import org.jspecify.annotations.NullMarked;
