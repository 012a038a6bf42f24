/**
 * The replicated meta state and the journal records that change it. Start with {@link dev.sluice.meta.state.MetaState}.
 *
 * <p>Only replaying a record creates a new state. Nothing here does I/O, starts a thread, reads a clock or draws a random number, so all
 * members that replay the same journal reach the same state. A digest verifies this.
 */
@NullMarked
package dev.sluice.meta.state;

import org.jspecify.annotations.NullMarked;
