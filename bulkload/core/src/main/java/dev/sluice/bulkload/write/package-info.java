/**
 * Sorts rows and writes them as a file set. The input may be many times larger than memory: rows are sorted in runs on disk
 * and merged. Options bound the memory, the open files and the number of bad rows.
 *
 * <p>Read {@link dev.sluice.bulkload.write.FileSetBuilder} first.
 */
@NullMarked
package dev.sluice.bulkload.write;

import org.jspecify.annotations.NullMarked;
