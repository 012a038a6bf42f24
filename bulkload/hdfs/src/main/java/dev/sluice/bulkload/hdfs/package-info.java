/** The HDFS block store for file sets. Start with {@link dev.sluice.bulkload.hdfs.HdfsBlockStoreType}. */
@NullMarked
package dev.sluice.bulkload.hdfs;

import org.jspecify.annotations.NullMarked;
