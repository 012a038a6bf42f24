/** Compares the rule for client writes with the servers' decisions, on every short history. */
@NullMarked
package dev.sluice.integration.histories;

import org.jspecify.annotations.NullMarked;
