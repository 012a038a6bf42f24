/** The plugin that lists the files and deleted rows of a snapshot, with Delta Kernel and Iceberg's core library. It reads no table rows. */
@NullMarked
package dev.sluice.bulkload.lake;

import org.jspecify.annotations.NullMarked;
