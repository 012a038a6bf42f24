/**
 * Parses CSV, TSV, JSON, PostgreSQL, MySQL and Parquet inputs into rows, and detects their compression, encoding and layout.
 *
 * <p>Read {@link dev.sluice.bulkload.input.RowReaders} first.
 */
@NullMarked
package dev.sluice.bulkload.input;

import org.jspecify.annotations.NullMarked;
