/** Parses CSV, TSV and the text formats of PostgreSQL and MySQL. */
@NullMarked
package dev.sluice.bulkload.input.delimited;

import org.jspecify.annotations.NullMarked;
