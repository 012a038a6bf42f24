/** Fault-injecting block stores for tests. Start with {@link dev.sluice.bulkload.store.testing.InMemoryBlockStore}. */
@NullMarked
package dev.sluice.bulkload.store.testing;

import org.jspecify.annotations.NullMarked;
