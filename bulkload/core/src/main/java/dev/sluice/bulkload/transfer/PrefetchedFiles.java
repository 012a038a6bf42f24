package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that a replica has downloaded ahead of their load. What is known about them is kept only in
 * memory, so they are useless after a restart. They may be cleared at any time, which is final. Thread-safe.
 */
public final class PrefetchedFiles implements DiskSpaceReservations.Cache {
    private static final Logger LOG = LoggerFactory.getLogger(PrefetchedFiles.class);

    private final FileSystem files;
    private final Path directory;
    private final StopSignal stop = new StopSignal();
    private final Map<SstFile, StagedCopy> copies = new ConcurrentHashMap<>();

    /** How far a file has come. Each step includes the earlier ones. */
    public enum Checked {
        /** The download is incomplete. */
        NOTHING,
        CRC32C,
        MD5,
        ROWS
    }

    public PrefetchedFiles(FileSystem files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    public Path directory() {
        return directory;
    }

    /** Stops the downloads into this directory. Eviction raises it too. */
    public StopSignal stopSignal() {
        return stop;
    }

    /** The target of one download, in a directory that is named after its first file. */
    public StagedCopy newCopy(Manifest manifest) {
        Path own = directory.resolve(manifest.files().get(0).name().value());
        return new StagedCopy(files, manifest, new StagingDirectory(files, own));
    }

    public void record(SstFile file, StagedCopy copy) {
        copies.put(file, copy);
    }

    /** Leaves a file to {@link #clear}, because its download has failed. */
    public void forgetIfIncomplete(SstFile file) {
        copies.computeIfPresent(file, (same, copy) -> copy.checksOf(file) == Checked.NOTHING ? null : copy);
    }

    /**
     * Moves a file out, after the downloads have ended. Blocks.
     *
     * @param whole the target of a complete file, which the caller must verify
     * @param part the target of an incomplete file, unless it exists
     * @return {@code NOTHING} unless the file is now at {@code whole}
     */
    synchronized Checked move(SstFile file, Path whole, Path part) throws IOException {
        StagedCopy copy = copies.remove(file);
        if (copy == null) {
            return Checked.NOTHING;
        }
        Checked step = copy.checksOf(file);
        StagingDirectory from = copy.directory();
        if (step != Checked.NOTHING) {
            files.rename(from.file(file.name()), whole);
        } else if (files.exists(from.part(file.name())) && !files.exists(part)) {
            files.rename(from.part(file.name()), part);
        }
        return step;
    }

    @Override
    public long reclaimableBytes() {
        // Includes the files in flight, whose space a load does not need again.
        return copies.keySet().stream().mapToLong(SstFile::size).sum();
    }

    @Override
    public synchronized void clear() {
        stop.stop();
        copies.clear();
        try {
            if (files.isDirectory(directory)) {
                files.deleteTree(directory);
            }
        } catch (IOException e) {
            LOG.warn("{}: cannot delete the prefetched files: {}", directory, e.toString());
        }
    }
}
