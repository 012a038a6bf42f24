/** Apache HBase's bulk load, as the peer of {@code sluice benchmark visible}. */
@NullMarked
package dev.sluice.benchmarks.hbase;

import org.jspecify.annotations.NullMarked;
