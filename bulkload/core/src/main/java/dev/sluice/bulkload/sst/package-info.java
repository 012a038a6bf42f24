/** Writes and merges SST files that Sluice and Pegasus can ingest. Start with {@link dev.sluice.bulkload.sst.SstWriter}. */
@NullMarked
package dev.sluice.bulkload.sst;

import org.jspecify.annotations.NullMarked;
