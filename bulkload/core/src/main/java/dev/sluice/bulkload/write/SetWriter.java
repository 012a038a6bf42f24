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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Brings the files of a set into a store, under names that no other build has: so an older set stays whole meanwhile. What makes
 * them a set is {@link SetSwitch}.
 */
public final class SetWriter {
    private final BlockStore store;
    private final FileSetLocation location;
    private final Patience patience;
    private final SmallFiles files;
    private final SetSwitch set;
    private final ConcurrentLinkedQueue<String> written = new ConcurrentLinkedQueue<>();

    public SetWriter(
            BlockStore store, FileSetLocation location, boolean hasSidecars, Patience patience, long nowWallMs) {
        this.store = store;
        this.location = location;
        this.patience = patience;
        this.files = new SmallFiles(store, hasSidecars, patience);
        this.set = new SetSwitch(store, location, hasSidecars, patience, nowWallMs);
    }

    /** Brings a file into the store. The local file is gone afterwards. */
    void put(int partitionIndex, Path localFile, SstFile file) throws IOException {
        String path = location.filePath(partitionIndex, file.name());
        written.add(path);
        patience.run(() -> take(localFile, path));
        files.putSidecar(path, file.md5(), file.size());
        Files.deleteIfExists(localFile);
    }

    /** The same with a file that is in the store already, and stays there. */
    public void copy(int partitionIndex, String from, SstFile file) throws IOException {
        String path = location.filePath(partitionIndex, file.name());
        written.add(path);
        try {
            patience.run(() -> store.copy(from, path));
            files.putSidecar(path, file.md5(), file.size());
        } catch (IOException e) {
            throw beforeCommit(e);
        }
    }

    /** The same where that costs next to nothing; fails with PERMANENT if the store cannot do that. */
    public void link(int partitionIndex, SstFileName name, String from) throws IOException {
        String path = location.filePath(partitionIndex, name);
        written.add(path);
        patience.run(() -> store.link(from, path));
    }

    /** What ended the work before {@link #commit}, with which set is there therefore. */
    IOException beforeCommit(IOException failure) {
        return set.beforeSwitch(failure);
    }

    /** Brings the manifest of a partition into the store, under the name that has its digest. */
    public void put(int partitionIndex, Manifest manifest) throws IOException {
        String path = location.manifestPath(partitionIndex, manifest.digest());
        if (!manifest.files().isEmpty()) {
            // That of a partition without rows is the same for all who write it.
            written.add(path);
        }
        files.put(path, manifest.toJson());
    }

    /**
     * Makes the files that were put a set, in place of the one that was there.
     *
     * @param info with the digests of the manifests
     */
    public void commit(BulkLoadInfo info, List<Manifest> manifests) throws IOException {
        set.perform(info, manifests);
    }

    /** Takes back what was written, unless a description may be there that names it. */
    public void giveUp() {
        if (!set.mayBeDone()) {
            written.forEach(files::deleteQuietly);
        }
    }

    /** A store that failed may have moved the file away: then there is nothing to try again with. */
    private void take(Path localFile, String path) throws BlockStoreException {
        try {
            store.take(localFile, path);
        } catch (BlockStoreException e) {
            throw Files.exists(localFile)
                    ? e
                    : new BlockStoreException(Kind.PERMANENT, String.valueOf(e.getMessage()), e);
        }
    }
}
