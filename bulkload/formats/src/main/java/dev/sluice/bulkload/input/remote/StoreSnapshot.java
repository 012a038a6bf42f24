package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.InputChangedException;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.StoreEntry;
import dev.sluice.bulkload.work.Futures;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The files and directories of a store as they were first seen, so that all readers agree. Thread-safe. */
final class StoreSnapshot {
    /** The empty object with which Amazon EMR marks a directory. */
    private static final String FOLDER_MARK = "_$folder$";

    private final BlockStore store;
    private final Patience patience;
    private final Map<RemotePath, Map<String, StoreEntry>> listed = new ConcurrentHashMap<>();

    /** Paths outside the listed directories. Their parents may be huge, or closed to this user. */
    private final Map<RemotePath, Optional<StoreEntry>> probed = new ConcurrentHashMap<>();

    /** The failure of a request that is no longer retried. It is kept because callers such as {@code Files.isDirectory} hide failures. */
    private volatile @Nullable BlockStoreException permanentFailure;

    private final ExecutorService requests;
    private final Map<RemotePath, RemoteFile> files = new ConcurrentHashMap<>();

    // The answers to requests that were sent before a reader needed them.
    private final Map<RemotePath, Future<Optional<StoreEntry>>> probesAhead = new ConcurrentHashMap<>();
    private final Map<RemotePath, FutureTask<List<StoreEntry>>> firstListings = new ConcurrentHashMap<>();

    StoreSnapshot(BlockStore store, Patience patience, ExecutorService requests) {
        this.requests = requests;
        this.store = store;
        this.patience = patience;
    }

    static BlockStoreException changed(RemotePath path) {
        String message = path + ": changed while it was being read; run again when nothing is writing to it";
        return new BlockStoreException(Kind.PERMANENT, message, new InputChangedException(message));
    }

    /** Returns a snapshot of the same store that has seen nothing yet. */
    StoreSnapshot renew() {
        return new StoreSnapshot(store, patience, requests);
    }

    BlockStore store() {
        return store;
    }

    /** Sends a request, and retries transient failures. */
    <T> T call(Patience.Call<T> request) throws IOException {
        try {
            return patience.call(request);
        } catch (BlockStoreException e) {
            if (e.kind() == Kind.TRANSIENT) {
                permanentFailure = e;
            }
            throw e;
        }
    }

    StoreEntry entry(RemotePath path) throws IOException {
        if (wildcard(path).isPresent()) {
            return StoreEntry.directory(String.valueOf(path.getFileName()));
        }
        return find(path).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    Optional<Predicate<String>> wildcard(RemotePath path) throws IOException {
        String name = String.valueOf(path.getFileName());
        if (!name.contains("*") || find(path).isPresent()) {
            return Optional.empty();
        }
        if (find(Objects.requireNonNull(path.getParent())).isEmpty()) {
            return Optional.empty();
        }
        String pattern =
                Arrays.stream(name.split("\\*+", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
        return Optional.of(Pattern.compile(pattern, Pattern.DOTALL).asMatchPredicate());
    }

    RemoteFile file(RemotePath path) throws IOException {
        long size = entry(path).size();
        return files.computeIfAbsent(path, key -> new RemoteFile(this, path, size));
    }

    void assumeFile(RemotePath path, long size) {
        probed.putIfAbsent(path, Optional.of(StoreEntry.file(path.inStore(), size, "")));
    }

    void probeAhead(RemotePath path) {
        var unused = probesAhead.computeIfAbsent(path, key -> requests.submit(() -> probe(path)));
    }

    /** Lists a tree in the background. Whoever needs a listing gets its failure. */
    void listAhead(RemotePath directory, Predicate<String> wanted) {
        var unused = requests.submit(() -> {
            for (StoreEntry entry : firstListing(directory)) {
                if (entry.isDirectory()
                        && !entry.name().isEmpty()
                        && !isHidden(entry.name())
                        && wanted.test(entry.name())) {
                    listAhead(directory.child(entry.name()), name -> true);
                }
            }
            return directory;
        });
    }

    List<StoreEntry> firstListing(RemotePath directory) throws IOException {
        FutureTask<List<StoreEntry>> listing = firstListings.computeIfAbsent(
                directory, key -> new FutureTask<>(() -> call(() -> store.entries(directory.inStore()))));
        listing.run();
        return Futures.await(listing);
    }

    Set<String> list(RemotePath directory) throws IOException {
        if (!listed.containsKey(directory)) {
            listed.putIfAbsent(directory, byName(directory, firstListing(directory)));
        }
        return Objects.requireNonNull(listed.get(directory)).keySet();
    }

    void requireAnswered() throws BlockStoreException {
        BlockStoreException failure = permanentFailure;
        if (failure != null) {
            throw failure;
        }
    }

    private static boolean isHidden(String name) {
        return name.startsWith(".") || (name.startsWith("_") && !StoreFileSystem.isPartitionName(name));
    }

    private Optional<StoreEntry> find(RemotePath path) throws IOException {
        Optional<StoreEntry> known = probed.get(path);
        if (known != null) {
            return known;
        }
        for (RemotePath at = path, parent; (parent = at.getParent()) != null; at = parent) {
            Map<String, StoreEntry> siblings = listed.get(parent);
            if (siblings != null) {
                StoreEntry entry = siblings.get(String.valueOf(at.getFileName()));
                if (entry == null || at.equals(path)) {
                    return Optional.ofNullable(entry);
                }
                break;
            }
        }
        Future<Optional<StoreEntry>> ahead = probesAhead.get(path);
        Optional<StoreEntry> found = ahead == null ? probe(path) : Futures.await(ahead);
        return Objects.requireNonNullElse(probed.putIfAbsent(path, found), found);
    }

    private Optional<StoreEntry> probe(RemotePath path) throws IOException {
        StoreEntry directory = StoreEntry.directory(String.valueOf(path.getFileName()));
        if (path.getParent() == null) {
            return Optional.of(directory);
        }
        try {
            StoreEntry file = call(() -> store.fileEntry(path.inStore()));
            // Some tools mark a directory with an empty object.
            return Optional.of(file.size() == 0 && hasEntries(path) ? directory : file);
        } catch (BlockStoreException e) {
            // Stores differ in the error that they give for a directory.
            if (e.kind() != Kind.TRANSIENT && hasEntries(path)) {
                return Optional.of(directory);
            }
            if (e.kind() == Kind.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private boolean hasEntries(RemotePath path) throws IOException {
        return !firstListing(path).isEmpty();
    }

    private static Map<String, StoreEntry> byName(RemotePath directory, List<StoreEntry> listing) throws IOException {
        Map<String, StoreEntry> entries = new TreeMap<>();
        for (StoreEntry entry : listing) {
            if (entry.name().isEmpty()) {
                throw new IOException(
                        directory + "//: has keys with a double slash, which cannot be read: rename them");
            }
            // In S3, a name can be both an object and a prefix.
            StoreEntry other = entries.get(entry.name());
            if (other != null && other.size() + entry.size() > 0) {
                throw new IOException(directory.child(entry.name()) + ": is both a file and a directory: rename one");
            }
            if ((other == null || entry.isDirectory()) && !entry.name().endsWith(FOLDER_MARK)) {
                entries.put(entry.name(), entry);
            }
        }
        return entries;
    }
}
