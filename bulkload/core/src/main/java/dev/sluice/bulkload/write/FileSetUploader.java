package dev.sluice.bulkload.write;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.work.Cleanup;
import dev.sluice.bulkload.work.ParallelFiles;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads the files of a set under names unique to this build, so that an older set stays intact meanwhile. {@link SetSwitch} commits them
 * as a set.
 */
@Internal
public final class FileSetUploader {
    private static final Logger LOG = LoggerFactory.getLogger(FileSetUploader.class);

    private final BlockStore store;
    private final FileSetLocation location;
    private final Patience retryPolicy;
    private final MetadataFileWriter files;
    private final SetSwitch set;
    private final NavigableSet<String> written = new ConcurrentSkipListSet<>();

    public FileSetUploader(
            BlockStore store, FileSetLocation location, boolean hasSidecars, Patience patience, long nowWallMs) {
        this.store = store;
        this.location = location;
        this.retryPolicy = patience;
        this.files = new MetadataFileWriter(store, hasSidecars, patience);
        this.set = new SetSwitch(store, location, hasSidecars, patience, nowWallMs);
    }

    /** Uploads a file and deletes the local copy. */
    public void put(int partitionIndex, Path localFile, SstFile file, boolean isSynced) throws IOException {
        String path = location.filePath(partitionIndex, file.name());
        written.add(path);
        retryPolicy.run(() -> moveToStore(localFile, path, isSynced));
        files.putSidecar(path, file.md5(), file.size());
        Files.deleteIfExists(localFile);
    }

    /** Adds a file by copying it within the store. */
    public void copy(int partitionIndex, String from, SstFile file) throws IOException {
        String path = location.filePath(partitionIndex, file.name());
        written.add(path);
        try {
            retryPolicy.run(() -> store.copy(from, path));
            files.putSidecar(path, file.md5(), file.size());
        } catch (IOException e) {
            throw beforeCommit(e);
        }
    }

    /** Adds a file by linking it within the store. Fails with PERMANENT if the store does not support links. */
    public void link(int partitionIndex, SstFileName name, String from) throws IOException {
        String path = location.filePath(partitionIndex, name);
        written.add(path);
        retryPolicy.run(() -> store.link(from, path));
    }

    /** Adds a file of another set as a link, or as a copy if the store cannot link it. */
    void linkOrCopy(int partitionIndex, String from, SstFile file) throws IOException {
        String path = location.filePath(partitionIndex, file.name());
        try {
            link(partitionIndex, file.name(), from);
        } catch (BlockStoreException e) {
            if (e.kind() != Kind.PERMANENT) {
                throw e;
            }
            retryPolicy.run(() -> store.copy(from, path));
        }
        files.putSidecar(path, file.md5(), file.size());
    }

    /** Deletes the files that a build has uploaded for a partition so far. */
    void discard(int partitionIndex, String buildName) {
        String prefix = location.partitionPath(partitionIndex) + "/" + buildName;
        Set<String> paths = written.subSet(prefix, prefix + Character.MAX_VALUE);
        paths.forEach(files::deleteQuietly);
        paths.clear();
    }

    /** Wraps a failure that occurred before {@link #commit} in a message that says which set is in the store. */
    IOException beforeCommit(IOException failure) {
        return set.beforeSwitch(failure);
    }

    /** Uploads a partition's manifest under its digest name. */
    public void put(int partitionIndex, Manifest manifest) throws IOException {
        String path = location.manifestPath(partitionIndex, manifest.digest());
        if (!manifest.files().isEmpty()) {
            // An empty manifest has the same name for all writers, so only other manifests are rolled back.
            written.add(path);
        }
        files.put(path, manifest.toJson());
    }

    /**
     * Commits the uploaded files as a set, replacing any older set.
     *
     * @param info the description, with the manifest digests
     */
    public void commit(BulkLoadInfo info, List<Manifest> manifests) throws IOException {
        set.perform(info, manifests);
    }

    /** Deletes the uploaded files, unless a description that references them may have been committed. */
    public void abort() {
        if (!set.mayBeDone()) {
            Cleanup.despiteInterrupt(() -> {
                List<String> paths = List.copyOf(written);
                try {
                    ParallelFiles.forEach(
                            IntStream.range(0, paths.size()).boxed().toList(), i -> files.deleteQuietly(paths.get(i)));
                } catch (IOException e) {
                    LOG.warn(
                            "{}: not all files of the failed build were deleted: {}",
                            location.directory(),
                            e.getMessage());
                }
            });
        }
    }

    /** A failed upload may already have moved the local file, in which case it cannot be retried. */
    private void moveToStore(Path localFile, String path, boolean isSynced) throws BlockStoreException {
        try {
            if (isSynced) {
                store.take(localFile, path);
            } else {
                store.takeUnsynced(localFile, path);
            }
        } catch (BlockStoreException e) {
            throw !Files.notExists(localFile)
                    ? e
                    : new BlockStoreException(Kind.PERMANENT, String.valueOf(e.getMessage()), e);
        }
    }
}
