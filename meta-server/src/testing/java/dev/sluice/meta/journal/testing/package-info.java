/** In-memory journals with the failure modes of the real one. Start with {@link dev.sluice.meta.journal.testing.InMemoryJournal}. */
@NullMarked
package dev.sluice.meta.journal.testing;

import org.jspecify.annotations.NullMarked;
