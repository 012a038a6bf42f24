/**
 * Encodes and decodes SST files: RocksDB's block-based table, format version 5, with puts only. Start with {@link
 * dev.sluice.bulkload.table.TableWriter}. A file consists of data blocks, filter, index, properties, metaindex and footer, in that order.
 *
 * <p>RocksDB's own writer evicts a finished file from the page cache, so hashing it requires a disk read, and its reader costs four native
 * calls per row. RocksDB remains the reference: it reads every file in the tests, and opens and checks each file in a load.
 */
@NullMarked
package dev.sluice.bulkload.table;

import org.jspecify.annotations.NullMarked;
