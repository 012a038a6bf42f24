/**
 * The replicated log of the meta group, which delivers committed entries to all members in the same order.
 *
 * <p>Start with the interface {@link dev.sluice.meta.journal.Journal}. Servers use {@link dev.sluice.meta.journal.RatisJournal}, and tests
 * use the simulated journal in {@code testing}. The meaning of entries is defined elsewhere.
 */
@NullMarked
package dev.sluice.meta.journal;

import org.jspecify.annotations.NullMarked;
