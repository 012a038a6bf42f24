/** Deterministic, single-threaded virtual time for tests. See {@link dev.sluice.common.time.testing.VirtualTime}. */
@NullMarked
package dev.sluice.common.time.testing;

import org.jspecify.annotations.NullMarked;
