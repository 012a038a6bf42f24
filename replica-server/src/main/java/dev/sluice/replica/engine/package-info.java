/**
 * The storage engine of one partition: its rows, its applied decree, and exactly-once ingest.
 *
 * <p>Read {@link dev.sluice.replica.engine.Engine} first, and then the roles that it hands out. Servers use
 * the RocksDB implementation in {@code rocks}. Its roles are in {@code read}, {@code write}, {@code staging}, {@code compaction} and
 * {@code maintenance}, and their shared state is in {@code db}.
 */
@NullMarked
package dev.sluice.replica.engine;

import org.jspecify.annotations.NullMarked;
