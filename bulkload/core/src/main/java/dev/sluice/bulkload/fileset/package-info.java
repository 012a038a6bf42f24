/**
 * The file set format: description, manifests, and file names and paths. Start with {@link dev.sluice.bulkload.fileset.Manifest}.
 *
 * <p>A file set holds the data of one app, with one directory of SST files and a manifest per partition. The layout and the JSON are those
 * of Pegasus. All parsed input is untrusted and validated. This package does not access stores.
 */
@NullMarked
package dev.sluice.bulkload.fileset;

import org.jspecify.annotations.NullMarked;
