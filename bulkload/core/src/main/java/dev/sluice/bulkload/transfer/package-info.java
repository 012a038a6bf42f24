/**
 * Downloads the files of a set to local disk, with concurrency and rate limits. Start with {@link Downloader}.
 *
 * <p>A file gets its final name only once it is verified and durable. After any crash, the names in a {@link StagingDirectory} therefore
 * show which files need not be downloaded again.
 */
@NullMarked
package dev.sluice.bulkload.transfer;

import org.jspecify.annotations.NullMarked;
