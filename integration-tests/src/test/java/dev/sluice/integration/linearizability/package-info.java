/**
 * A linearizability checker for single-key histories: it decides whether a single copy of the data, executing one operation at a time,
 * could have given the same responses. Start with {@link dev.sluice.integration.linearizability.History}.
 */
@NullMarked
package dev.sluice.integration.linearizability;

import org.jspecify.annotations.NullMarked;
