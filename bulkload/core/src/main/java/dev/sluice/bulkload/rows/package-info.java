/** Cursors that merge and compare sorted rows, and the special row values. Start with {@link dev.sluice.bulkload.rows.RowCursor}. */
@NullMarked
package dev.sluice.bulkload.rows;

import org.jspecify.annotations.NullMarked;
