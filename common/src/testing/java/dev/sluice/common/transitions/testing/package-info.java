/** Checks the transition tables of state machines. See {@link dev.sluice.common.transitions.testing.TransitionTables}. */
@NullMarked
package dev.sluice.common.transitions.testing;

import org.jspecify.annotations.NullMarked;
