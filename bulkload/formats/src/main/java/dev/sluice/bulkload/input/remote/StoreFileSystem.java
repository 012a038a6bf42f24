package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.StoreEntry;
import dev.sluice.bulkload.work.Futures;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A block store as a read-only file system, with the operations that the readers of rows need. Closing it closes the store. */
public final class StoreFileSystem extends FileSystem {
    /** Small files need this many concurrent requests: at 30 ms each, 4,000 files per second. */
    static final int REQUESTS_MAX = 128;

    /** Snowflake's manual has both of the first two spellings. The third is Hive's. */
    private static final List<String> NULL_PARTITIONS = List.of("_NULL_", "__NULL__", "__HIVE_DEFAULT_PARTITION__");

    private static final Logger LOG = LoggerFactory.getLogger(StoreFileSystem.class);

    private final ThreadPoolExecutor requests;
    private final ChunkCache cache;
    private final String uri;
    private final BlockStore store;
    private final StoreSnapshot snapshot;
    private final StoreProvider provider;
    private volatile boolean isOpen = true;

    /**
     * Creates the view of a store.
     *
     * @param uri the store's root without a slash at the end, such as {@code s3://bucket}
     * @param temporaryDirectory holds what has been downloaded and not yet read
     */
    public StoreFileSystem(String uri, BlockStore store, Patience patience, Path temporaryDirectory) {
        this.requests = new ThreadPoolExecutor(
                REQUESTS_MAX,
                REQUESTS_MAX,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Daemons.named("input-download"));
        requests.allowCoreThreadTimeOut(true);
        this.cache = new ChunkCache(requests, temporaryDirectory);
        this.uri = uri;
        this.store = store;
        this.snapshot = new StoreSnapshot(store, patience, requests);
        this.provider = new StoreProvider(snapshot, cache);
    }

    private StoreFileSystem(StoreFileSystem owner) {
        this.requests = owner.requests;
        this.cache = owner.cache;
        this.uri = owner.uri;
        this.store = owner.store;
        this.snapshot = owner.snapshot.renew();
        this.provider = new StoreProvider(snapshot, cache);
    }

    /** Returns the paths in views that show the present state of their stores, and close with the old views. Local paths stay. */
    public static List<Path> inNewViews(List<Path> paths) {
        Map<StoreFileSystem, StoreFileSystem> views = new HashMap<>();
        return paths.stream()
                .map(path -> path instanceof RemotePath remote
                        ? views.computeIfAbsent(remote.getFileSystem(), StoreFileSystem::new)
                                .getPath(remote.inStore())
                        : path)
                .toList();
    }

    /** Throws if a request to the stores of these paths has failed for good, which {@link Files#isDirectory} and its like hide. */
    public static void requireAnswered(List<Path> paths) throws IOException {
        for (StoreFileSystem files : byStore(paths).keySet()) {
            files.snapshot.requireAnswered();
        }
    }

    /**
     * Present if a remote path does not exist and has a {@code *} in its last part. Such a path appears as a directory, and stands for the
     * entries of its parent whose names match.
     */
    public static Optional<Predicate<String>> wildcard(Path path) throws IOException {
        return path instanceof RemotePath remote
                ? remote.getFileSystem().snapshot.wildcard(remote)
                : Optional.empty();
    }

    /** Returns the Unix time at which a local or remote file was last written; 0 if unknown. */
    public static long modifiedAtMs(Path file) throws IOException {
        if (file instanceof RemotePath remote) {
            StoreFileSystem files = remote.getFileSystem();
            return files.snapshot.call(() -> files.store.modifiedAtMs(remote.inStore()));
        }
        return Files.getLastModifiedTime(file).toMillis();
    }

    /** Lists a local or remote directory. Unlike {@link Files#list}, this does not hide the files that a store receives later. */
    public static List<String> peekNames(Path directory) throws IOException {
        if (directory instanceof RemotePath remote) {
            return remote.getFileSystem().snapshot.firstListing(remote).stream()
                    .map(StoreEntry::name)
                    .toList();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).toList();
        }
    }

    /** Starts to look up a path. This and the following hints ignore local paths. */
    public static void willLookUp(Path path) {
        if (path instanceof RemotePath remote) {
            remote.getFileSystem().snapshot.probeAhead(remote);
        }
    }

    /** Saves the lookup of a file. Reading its end fails if it is missing or has another size. */
    public static void assumeSize(Path file, long size) {
        if (file instanceof RemotePath remote) {
            remote.getFileSystem().snapshot.assumeFile(remote, size);
        }
    }

    /** Starts to list a directory, and the trees of its wanted entries. */
    public static void willList(Path directory, Predicate<String> wanted) {
        if (directory instanceof RemotePath remote) {
            remote.getFileSystem().snapshot.listAhead(remote, wanted);
        }
    }

    /** Starts to download the first and last bytes of files, in this order. */
    public static void willInspect(List<Path> files) throws IOException {
        plan(files, true);
    }

    /** Starts to download files in this order. Call {@link #release} after reading each. */
    public static void willRead(List<Path> files) throws IOException {
        plan(files, false);
    }

    public static void release(Path file) throws IOException {
        if (file instanceof RemotePath remote) {
            remote.getFileSystem().cache.release(fileAt(remote));
        }
    }

    /** Returns the checksums of the remote files. Downloads only what no reader has, and reports the size of each part. */
    public static Map<Path, ContentChecksum> checksums(List<Path> paths, StopSignal stop, LongConsumer listener)
            throws IOException, StoppedException {
        List<RemoteFile> files = new ArrayList<>();
        Deque<Future<Integer>> running = new ArrayDeque<>();
        for (Path path : paths) {
            if (path instanceof RemotePath remote) {
                files.add(fileAt(remote));
            }
        }
        for (RemoteFile file : files) {
            for (int chunk : IntStream.rangeClosed(0, file.lastChunk)
                    .filter(i -> !file.hasChecksum(i))
                    .toArray()) {
                stop.throwIfStopped();
                running.add(file.path.getFileSystem().requests.submit(() -> {
                    file.download(chunk, (offset, bytes, length) -> listener.accept(length));
                    return chunk;
                }));
                if (running.size() == REQUESTS_MAX) {
                    Futures.await(running.removeFirst());
                }
            }
        }
        for (Future<Integer> download : running) {
            Futures.await(download);
        }
        Map<Path, ContentChecksum> checksums = new HashMap<>();
        files.forEach(file -> checksums.put(file.path, file.checksum()));
        return checksums;
    }

    private static void plan(List<Path> paths, boolean edgesOnly) throws IOException {
        for (Map.Entry<StoreFileSystem, List<RemotePath>> group : byStore(paths).entrySet()) {
            List<RemoteFile> files = new ArrayList<>();
            for (RemotePath path : group.getValue()) {
                files.add(fileAt(path));
            }
            group.getKey().cache.plan(files, edgesOnly);
        }
    }

    private static RemoteFile fileAt(RemotePath path) throws IOException {
        return path.getFileSystem().snapshot.file(path);
    }

    private static Map<StoreFileSystem, List<RemotePath>> byStore(List<Path> paths) {
        return paths.stream()
                .filter(StoreFileSystem::isRemote)
                .map(RemotePath.class::cast)
                .collect(Collectors.groupingBy(RemotePath::getFileSystem));
    }

    /** Whether a directory holds data although its name begins with an underscore. */
    public static boolean isPartitionName(String name) {
        return NULL_PARTITIONS.contains(name) || name.contains("=");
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
        try {
            cache.close();
        } catch (IOException e) {
            LOG.debug("cannot close the temporary file of {}", uri, e);
        }
        // Queued requests fail at once in the closed store.
        requests.shutdown();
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
