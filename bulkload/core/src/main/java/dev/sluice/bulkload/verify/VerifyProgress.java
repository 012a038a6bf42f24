package dev.sluice.bulkload.verify;

/**
 * The progress of a verification.
 *
 * @param filesDone files verified
 * @param bytesDone total size of those files
 * @param rows rows checked so far
 */
public record VerifyProgress(int filesDone, long bytesDone, long rows) {}
