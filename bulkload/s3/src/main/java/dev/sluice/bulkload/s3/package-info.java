/**
 * The block store for Amazon S3 and S3-compatible servers. Start with {@link dev.sluice.bulkload.s3.S3BlockStoreType}.
 *
 * <p>Opening a store makes no network request; the first call does. Credentials come from the AWS provider chain or a file, and never
 * appear in error messages or logs.
 */
@NullMarked
package dev.sluice.bulkload.s3;

import org.jspecify.annotations.NullMarked;
