/** Checks the transition tables of state machines; see {@code TransitionTables}. */
@NullMarked
package dev.sluice.common.transitions.testing;

import org.jspecify.annotations.NullMarked;
