package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * A server's view of a local store. Users choose the paths, and may place symbolic links in a store at any time, but the server follows
 * them with its own privileges. Every call is therefore checked. It is no {@link ForwardingStore}, which would pass on a new method
 * unchecked.
 */
@Internal
public final class GuardedStore implements BlockStore {
    private final BlockStore store;
    private final Guard guard;

    private enum Use {
        READ,
        WRITE,
        DELETE
    }

    private interface Guard {
        /** Returns false if the path counts as missing, and throws if it is forbidden. */
        boolean admits(Path path, Use use) throws BlockStoreException;
    }

    private GuardedStore(BlockStore store, Guard guard) {
        this.store = store;
        this.guard = guard;
    }

    /** Returns a view that creates nothing in a server's data directory, and reaches no file of a replica. */
    static BlockStore outsideDataDirectories(BlockStore store) {
        return guarded(store, (path, use) -> {
            Optional<String> problem =
                    use == Use.WRITE ? ServerDirectories.findDataDirectory(path) : ServerDirectories.findReplica(path);
            if (problem.isPresent()) {
                throw new BlockStoreException(BlockStoreException.Kind.PERMANENT, path + ": " + problem.get());
            }
            return true;
        });
    }

    /**
     * Returns a view in which whatever is behind a symbolic link below the directory does not exist. Servers create no such links in a
     * checkpoint, so the files behind one belong to someone else.
     */
    public static BlockStore withoutLinksBelow(BlockStore store, String directory) {
        Path root = LocalPaths.of(store, directory).orElse(null);
        return root == null
                ? store
                : guarded(store, (path, use) -> {
                    // Deleting a link does not follow it.
                    Path each = use == Use.DELETE ? path.getParent() : path;
                    for (; each != null && each.startsWith(root) && !each.equals(root); each = each.getParent()) {
                        if (Files.isSymbolicLink(each)) {
                            return false;
                        }
                    }
                    return true;
                });
    }

    /**
     * Returns a view for a description and the files of partitions, which must really be in one of the given sets.
     *
     * @param sets the last two elements of each set's real path, since the rest may differ between machines; empty allows all
     */
    public static BlockStore confinedTo(BlockStore store, List<String> sets) {
        return sets.isEmpty()
                ? store
                : guarded(store, (path, use) -> {
                    Path real;
                    try {
                        real = LocalPaths.resolve(path);
                    } catch (IOException e) {
                        throw LocalBlockStore.failure(path.toString(), e);
                    }
                    if (!Files.exists(real)) {
                        throw LocalBlockStore.failure(path.toString(), new NoSuchFileException(real.toString()));
                    }
                    int depth = path.endsWith(FileSetLocation.INFO_NAME) ? 1 : 2;
                    if (!sets.contains(LocalPaths.lastTwoNames(LocalPaths.ancestor(real, depth)))) {
                        throw BlockStoreException.denied(
                                path
                                        + ": a symbolic link leads to another set than when the load was authorized: start the load again",
                                null);
                    }
                    return true;
                });
    }

    private static BlockStore guarded(BlockStore store, Guard guard) {
        return LocalPaths.of(store, "/").isPresent() ? new GuardedStore(store, guard) : store;
    }

    private boolean admits(String path, Use use) throws BlockStoreException {
        Optional<Path> local = LocalPaths.of(store, path);
        return local.isEmpty() || guard.admits(local.get(), use);
    }

    private String checked(String path, Use use) throws BlockStoreException {
        if (!admits(path, use)) {
            throw new BlockStoreException(
                    use == Use.READ ? BlockStoreException.Kind.NOT_FOUND : BlockStoreException.Kind.PERMANENT,
                    path + ": symbolic links inside a checkpoint are not followed");
        }
        return path;
    }

    @Override
    public long size(String path) throws BlockStoreException {
        return store.size(checked(path, Use.READ));
    }

    @Override
    public long modifiedAtMs(String path) throws BlockStoreException {
        return store.modifiedAtMs(checked(path, Use.READ));
    }

    @Override
    public InputStream open(String path, long offset, long length) throws BlockStoreException {
        return store.open(checked(path, Use.READ), offset, length);
    }

    @Override
    public List<String> list(String directory) throws BlockStoreException {
        return admits(directory, Use.READ) ? store.list(directory) : List.of();
    }

    @Override
    public BlockWriter create(String path) throws BlockStoreException {
        return store.create(checked(path, Use.WRITE));
    }

    @Override
    public void take(Path localFile, String path) throws BlockStoreException {
        store.take(localFile, checked(path, Use.WRITE));
    }

    @Override
    public void copy(String from, String to) throws BlockStoreException {
        store.copy(checked(from, Use.READ), checked(to, Use.WRITE));
    }

    @Override
    public void link(String from, String to) throws BlockStoreException {
        store.link(checked(from, Use.READ), checked(to, Use.WRITE));
    }

    @Override
    public boolean copiesByItself() {
        return store.copiesByItself();
    }

    @Override
    public void delete(String path) throws BlockStoreException {
        if (admits(path, Use.DELETE)) {
            store.delete(path);
        }
    }

    @Override
    public void discardUnfinished(String directory, Predicate<UnfinishedWrite> isAbandoned) throws BlockStoreException {
        // The search follows no symbolic link below the directory.
        if (admits(directory, Use.READ)) {
            store.discardUnfinished(directory, isAbandoned);
        }
    }

    @Override
    public Optional<Path> localFile(String path) throws BlockStoreException {
        return store.localFile(checked(path, Use.READ));
    }

    @Override
    public OptionalLong retryMs() {
        return store.retryMs();
    }

    @Override
    public String describe(String path) {
        return store.describe(path);
    }

    @Override
    public void close() {
        store.close();
    }
}
