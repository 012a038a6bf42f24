/**
 * An in-memory engine for tests and simulations, persisted to a given file system. Read {@link
 * dev.sluice.replica.engine.testing.InMemoryEngineFactory} first.
 */
@NullMarked
package dev.sluice.replica.engine.testing;

import org.jspecify.annotations.NullMarked;
