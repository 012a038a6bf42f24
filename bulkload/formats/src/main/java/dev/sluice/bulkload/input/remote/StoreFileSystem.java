package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.Patience;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** A block store as a read-only file system, with the operations that the readers of rows need. Closing it closes the store. */
public final class StoreFileSystem extends FileSystem {
    private final String uri;
    private final BlockStore store;
    private final StoreSnapshot snapshot;
    private final StoreProvider provider;
    private volatile boolean isOpen = true;

    /**
     * Creates the view of a store.
     *
     * @param uri the store's root without a slash at the end, such as {@code s3://bucket}
     */
    public StoreFileSystem(String uri, BlockStore store, Patience patience) {
        this.uri = uri;
        this.store = store;
        this.snapshot = new StoreSnapshot(store, patience);
        this.provider = new StoreProvider(snapshot);
    }

    /**
     * Throws if anything that was read at or below these paths has changed since it was first seen, or could not be read. Call it after the
     * last read. Local paths pass.
     */
    public static void requireUnchanged(List<Path> inputs) throws IOException {
        for (Path input : inputs) {
            if (input instanceof RemotePath remote) {
                remote.getFileSystem().snapshot.requireUnchanged(remote);
            }
        }
    }

    public static boolean isRemote(Path path) {
        return path instanceof RemotePath;
    }

    String uri() {
        return uri;
    }

    @Override
    public Path getPath(String first, String... more) {
        String path = first + "/" + String.join("/", more);
        return new RemotePath(
                this,
                first.startsWith("/"),
                Arrays.stream(path.split("/")).filter(name -> !name.isEmpty()).toList());
    }

    @Override
    public FileSystemProvider provider() {
        return provider;
    }

    @Override
    public void close() {
        isOpen = false;
        store.close();
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public String getSeparator() {
        return "/";
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        return List.of(getPath("/"));
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        return List.of();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return Set.of();
    }

    @Override
    public PathMatcher getPathMatcher(String syntaxAndPattern) {
        return FileSystems.getDefault().getPathMatcher(syntaxAndPattern);
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
        throw new UnsupportedOperationException();
    }
}
