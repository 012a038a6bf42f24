package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.sst.SstOptions;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Optional;

/**
 * The target and the resource limits of a file set build.
 *
 * @param info the app that the set is for; app id 0 means any app
 * @param sst options for writing SST files
 * @param memoryBytesMax total memory for rows, buffers and SST files in progress, excluding the JVM's own overhead
 * @param threads number of partitions written concurrently
 * @param temporaryDirectory holds sorted runs of up to twice the size of the set; ideally on the same disk as the store
 * @param badRowsMax maximum number of bad rows to skip; one more fails the build
 * @param hasSidecars true to write {@code .<name>.meta} files, which Pegasus requires in a local directory
 * @param signingKey if present, the set is signed with this key
 * @param nowWallMs current wall-clock time, from which TTLs are converted to expiry times
 */
public record BuildOptions(
        BulkLoadInfo info,
        SstOptions sst,
        long memoryBytesMax,
        int threads,
        Path temporaryDirectory,
        long badRowsMax,
        boolean hasSidecars,
        Optional<PrivateKey> signingKey,
        long nowWallMs) {
    /** The default memory limit. */
    public static final long MEMORY_BYTES_DEFAULT = 256L * 1024 * 1024;

    /** The lowest allowed memory limit. */
    public static final long MEMORY_BYTES_MIN = 64L * 1024;

    public BuildOptions {
        if (memoryBytesMax < MEMORY_BYTES_MIN) {
            throw new IllegalArgumentException(
                    "memory: " + memoryBytesMax + " bytes, expected " + MEMORY_BYTES_MIN + " or more");
        }
        if (threads < 1 || threads > 64) {
            throw new IllegalArgumentException("threads: " + threads + ", expected 1 to 64");
        }
        if (badRowsMax < 0) {
            throw new IllegalArgumentException("bad records: " + badRowsMax + ", expected 0 or more");
        }
    }

    /** Returns the default options: 256 MiB of memory, two threads, 64 MiB files and no bad rows allowed. */
    public static BuildOptions of(BulkLoadInfo info, Path temporaryDirectory, long nowWallMs) {
        return new BuildOptions(
                info,
                SstOptions.DEFAULTS,
                MEMORY_BYTES_DEFAULT,
                2,
                temporaryDirectory,
                0,
                false,
                Optional.empty(),
                nowWallMs);
    }

    public BuildOptions withMemoryBytesMax(long bytes) {
        return new BuildOptions(
                info, sst, bytes, threads, temporaryDirectory, badRowsMax, hasSidecars, signingKey, nowWallMs);
    }

    public BuildOptions withSst(SstOptions options) {
        return new BuildOptions(
                info,
                options,
                memoryBytesMax,
                threads,
                temporaryDirectory,
                badRowsMax,
                hasSidecars,
                signingKey,
                nowWallMs);
    }

    public BuildOptions withBadRowsMax(long rows) {
        return new BuildOptions(
                info, sst, memoryBytesMax, threads, temporaryDirectory, rows, hasSidecars, signingKey, nowWallMs);
    }

    public BuildOptions withSidecars(boolean wanted) {
        return new BuildOptions(
                info, sst, memoryBytesMax, threads, temporaryDirectory, badRowsMax, wanted, signingKey, nowWallMs);
    }

    public BuildOptions withSigningKey(PrivateKey key) {
        return new BuildOptions(
                info,
                sst,
                memoryBytesMax,
                threads,
                temporaryDirectory,
                badRowsMax,
                hasSidecars,
                Optional.of(key),
                nowWallMs);
    }

    public BuildOptions withThreads(int count) {
        return new BuildOptions(
                info, sst, memoryBytesMax, count, temporaryDirectory, badRowsMax, hasSidecars, signingKey, nowWallMs);
    }
}
