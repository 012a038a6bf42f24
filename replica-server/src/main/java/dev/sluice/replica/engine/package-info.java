/**
 * The storage engine of one partition: its rows, its applied decree, and exactly-once ingest.
 *
 * <p>Read {@link dev.sluice.replica.engine.Engine} first, and then the roles that it extends. Servers use
 * its RocksDB implementation.
 */
@NullMarked
package dev.sluice.replica.engine;

import org.jspecify.annotations.NullMarked;
