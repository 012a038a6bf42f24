/**
 * The bytes of an SST file: RocksDB's block-based table, format version 5, with rows only.
 *
 * <pre>
 * data block … | filter | index | properties | names of filter and properties | footer
 * </pre>
 *
 * <p>RocksDB's own writer takes a finished file out of the page cache, so that it has to be read from the disk to be hashed, and its reader
 * costs four native calls for a row. RocksDB is the judge of what is here: it reads every file in the tests, and opens and checks each in a load.
 */
@NullMarked
package dev.sluice.bulkload.table;

import org.jspecify.annotations.NullMarked;
