package dev.sluice.bulkload.load.app;

/**
 * A summary of a partition's manifest as the load first read it. A different digest later means that the file set has changed.
 *
 * @param digest digest of the manifest
 * @param hasChecksums every file has an MD5, so one member's full checks are valid for all members
 */
public record ManifestPin(String digest, int files, long bytes, boolean hasChecksums) {}
