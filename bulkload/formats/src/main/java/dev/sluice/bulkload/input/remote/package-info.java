/** A read-only view of a block store as a file system, through which the readers take input from S3 or HDFS without a local copy. */
@NullMarked
package dev.sluice.bulkload.input.remote;

import org.jspecify.annotations.NullMarked;
