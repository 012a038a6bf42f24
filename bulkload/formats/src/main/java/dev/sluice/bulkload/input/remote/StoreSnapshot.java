package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.StoreEntry;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The files and directories of a store as they were first seen, so that all readers agree and a later change shows. Thread-safe. */
final class StoreSnapshot {
    /** The empty object with which Amazon EMR marks a directory. */
    private static final String FOLDER_MARK = "_$folder$";

    private final BlockStore store;
    private final Patience patience;
    private final Map<RemotePath, Map<String, StoreEntry>> listed = new ConcurrentHashMap<>();

    /** Paths outside the listed directories. Their parents may be huge, or closed to this user. */
    private final Map<RemotePath, Optional<StoreEntry>> probed = new ConcurrentHashMap<>();

    /** A request that was given up. Callers such as {@code Files.isDirectory} take a failure for an answer. */
    private volatile @Nullable BlockStoreException givenUp;

    StoreSnapshot(BlockStore store, Patience patience) {
        this.store = store;
        this.patience = patience;
    }

    static BlockStoreException changed(RemotePath path) {
        return new BlockStoreException(
                Kind.PERMANENT, path + ": changed while it was being read; run again when nothing is writing to it");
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
                givenUp = e;
            }
            throw e;
        }
    }

    StoreEntry entry(RemotePath path) throws IOException {
        return find(path).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    Set<String> list(RemotePath directory) throws IOException {
        if (!listed.containsKey(directory)) {
            listed.putIfAbsent(directory, listNow(directory));
        }
        return Objects.requireNonNull(listed.get(directory)).keySet();
    }

    void requireUnchanged(RemotePath input) throws IOException {
        BlockStoreException failure = givenUp;
        if (failure != null) {
            throw failure;
        }
        RemotePath parent = input.getParent();
        if (parent != null && !entry(input).isDirectory()) {
            if (probed.containsKey(input) && !probe(input).equals(probed.get(input))) {
                throw changed(input);
            }
            if (!probed.containsKey(input)) {
                requireSameEntries(parent);
            }
            return;
        }
        for (RemotePath directory : listed.keySet()) {
            if (directory.startsWith(input)) {
                requireSameEntries(directory);
            }
        }
    }

    /** Markers and logs, which have hidden names, may come and go. */
    private void requireSameEntries(RemotePath directory) throws IOException {
        Map<String, StoreEntry> before = Objects.requireNonNull(listed.get(directory));
        Map<String, StoreEntry> now = listNow(directory);
        Set<String> names = new TreeSet<>(before.keySet());
        names.addAll(now.keySet());
        for (String name : names) {
            boolean isHidden = name.startsWith(".") || (name.startsWith("_") && !name.contains("="));
            if (!isHidden && !Objects.equals(before.get(name), now.get(name))) {
                throw changed(directory.child(name));
            }
        }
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
        Optional<StoreEntry> found = probe(path);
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
        return !call(() -> store.list(path.inStore())).isEmpty();
    }

    private Map<String, StoreEntry> listNow(RemotePath directory) throws IOException {
        Map<String, StoreEntry> entries = new TreeMap<>();
        for (StoreEntry entry : call(() -> store.entries(directory.inStore()))) {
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
