/** Selects the columns of an input, and converts their cells to the parts of a row. */
@NullMarked
package dev.sluice.bulkload.input.column;

import org.jspecify.annotations.NullMarked;
