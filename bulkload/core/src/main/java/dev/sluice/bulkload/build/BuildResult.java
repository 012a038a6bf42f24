package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.Manifest;
import java.util.List;

/**
 * The result of a file set build.
 *
 * @param rows rows in the set
 * @param duplicates rows dropped because a later row has the same key
 * @param badRows number of bad rows skipped
 * @param firstBadRows the first few bad rows
 * @param manifests the manifest of each partition
 */
public record BuildResult(
        long rows, long duplicates, long badRows, List<BadRow> firstBadRows, List<Manifest> manifests) {
    public BuildResult {
        firstBadRows = List.copyOf(firstBadRows);
        manifests = List.copyOf(manifests);
    }

    /** The number of SST files in the set. */
    public int files() {
        return manifests.stream().mapToInt(manifest -> manifest.files().size()).sum();
    }

    /** Bytes of all SST files. */
    public long bytes() {
        return manifests.stream().mapToLong(Manifest::totalBytes).sum();
    }
}
