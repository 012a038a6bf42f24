/**
 * Immutable value types shared by all modules: partition ids, addresses, ballots and error codes. Start with {@link
 * dev.sluice.common.Gpid}.
 */
@NullMarked
package dev.sluice.common;

import org.jspecify.annotations.NullMarked;
