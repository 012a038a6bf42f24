/**
 * The Spark data source {@code sluice}, which writes a DataFrame as a loadable file set or reads the rows of a set. Start with {@link
 * dev.sluice.bulkload.spark.SluiceSource}.
 *
 * <p>Sets have the same content and commit protocol as those built on one machine. This package never contacts a Sluice cluster.
 */
@NullMarked
package dev.sluice.bulkload.spark;

import org.jspecify.annotations.NullMarked;
