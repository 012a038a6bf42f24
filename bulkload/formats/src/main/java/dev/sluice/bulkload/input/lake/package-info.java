/** What the lake plugin tells the Parquet reader about a snapshot of a Delta Lake or Iceberg table. */
@NullMarked
package dev.sluice.bulkload.input.lake;

import org.jspecify.annotations.NullMarked;
