/** Compares the fast paths of row sources with their plain paths. */
@NullMarked
package dev.sluice.bulkload.input.testing;

import org.jspecify.annotations.NullMarked;
