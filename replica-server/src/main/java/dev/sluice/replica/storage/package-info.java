/**
 * The stored state of one replica: its directory, the engine that committed mutations are applied to, flushes, and recovery
 * from disk errors and corruption. The engine and the log themselves are in {@code engine} and {@code log}.
 *
 * <p>Read {@link dev.sluice.replica.storage.ReplicaStorage} first, then {@link dev.sluice.replica.storage.Applier}.
 */
@NullMarked
package dev.sluice.replica.storage;

import org.jspecify.annotations.NullMarked;
