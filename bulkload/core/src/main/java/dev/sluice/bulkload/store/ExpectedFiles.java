package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.common.Internal;
import dev.sluice.common.rpc.StoreHints;
import java.io.InputStream;
import java.util.List;

/**
 * A view of a mount for reading files that a meta leader has seen. If this server misses one, its mount may be late or its cache stale, so
 * the failure is transient. Remote stores look the same from every server, and need no such view.
 */
@Internal
public final class ExpectedFiles extends ForwardingStore {
    private final Call<Boolean> mayBeMissing;

    private interface Call<T> {
        T run(String path) throws BlockStoreException;
    }

    private ExpectedFiles(BlockStore store, Call<Boolean> mayBeMissing) {
        super(store);
        this.mayBeMissing = mayBeMissing;
    }

    /**
     * A replica server waits for every file, and leaves it to the meta leader to find that a file was deleted.
     *
     * @param allowedSets see {@link GuardedStore#confinedTo}
     */
    public static BlockStore onReplicaServer(BlockStore store, List<String> allowedSets) {
        return of(GuardedStore.confinedTo(store, allowedSets), path -> {
            // Readers try both names that a manifest may have. The confined view cannot list a directory.
            int slash = path.lastIndexOf('/');
            String name = path.substring(slash + 1);
            return name.startsWith(FileSetLocation.MANIFEST_NAME)
                    && store.list(path.substring(0, slash)).stream()
                            .anyMatch(other -> other.startsWith(FileSetLocation.MANIFEST_NAME) && !other.equals(name));
        });
    }

    /** The meta leader waits only while it sees nothing in the set's root. */
    public static BlockStore onMetaLeader(BlockStore store, FileSetLocation set) {
        return of(store, path -> {
            try {
                return !store.list(set.root()).isEmpty();
            } catch (BlockStoreException e) {
                if (e.kind() == Kind.TRANSIENT) {
                    throw e;
                }
                return true; // the root exists, but the servers may not list it
            }
        });
    }

    private static BlockStore of(BlockStore store, Call<Boolean> mayBeMissing) {
        return LocalPaths.of(store, "/").isPresent() ? new ExpectedFiles(store, mayBeMissing) : store;
    }

    @Override
    public long size(String path) throws BlockStoreException {
        return read(path, store::size);
    }

    @Override
    public InputStream open(String path, long offset, long length) throws BlockStoreException {
        return read(path, file -> store.open(file, offset, length));
    }

    private <T> T read(String path, Call<T> read) throws BlockStoreException {
        try {
            return read.run(path);
        } catch (BlockStoreException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                throw e;
            }
            if (!mayBeMissing.run(path)) {
                throw new BlockStoreException(
                        Kind.TRANSIENT, path + ": " + StoreHints.UNSEEN + ": check that the store is mounted", e);
            }
        }
        // The mount may have returned since the first attempt.
        return read.run(path);
    }
}
