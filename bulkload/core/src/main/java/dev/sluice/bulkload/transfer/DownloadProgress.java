package dev.sluice.bulkload.transfer;

import java.util.Map;

/**
 * The progress of a download.
 *
 * @param bytesDone bytes on disk; never decreases, even when a corrupt file is downloaded again
 * @param bytesTotal total bytes in the manifest
 * @param filesDone verified files
 * @param filesTotal number of files in the manifest
 * @param bytesFetched bytes received from the store in this attempt
 * @param bytesRelayed bytes received from another member in this attempt
 * @param bytesPerSecond average over the last few seconds
 * @param filesInFlight bytes done for each file in progress
 */
public record DownloadProgress(
        long bytesDone,
        long bytesTotal,
        int filesDone,
        int filesTotal,
        long bytesFetched,
        long bytesRelayed,
        long bytesPerSecond,
        Map<String, Long> filesInFlight) {}
