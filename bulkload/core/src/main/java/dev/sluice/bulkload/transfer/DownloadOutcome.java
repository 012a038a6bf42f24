package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.SourceException;

/** The result of a download. In every case, verified and partial files remain on disk. */
public sealed interface DownloadOutcome {
    /** Every file of the manifest is complete, has the size and MD5 of the manifest, and is durable. */
    record Complete(DownloadProgress progress) implements DownloadOutcome {}

    /** The download was canceled. A new download resumes from the files on disk. */
    record Stopped(DownloadProgress progress) implements DownloadOutcome {}

    /** The download failed. The error gives the cause and the remedy. */
    record Failed(SourceException error, DownloadProgress progress) implements DownloadOutcome {}
}
