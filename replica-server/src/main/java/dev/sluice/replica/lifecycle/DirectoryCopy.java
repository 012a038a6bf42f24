package dev.sluice.replica.lifecycle;

import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.FileSystem.Stat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Copies a directory tree in several passes, each of which copies what has changed. Hard links within the tree are preserved, because an
 * engine recognizes the staged files that it has ingested by their inode. All methods block.
 */
final class DirectoryCopy {
    private static final int CHUNK_BYTES = 1 << 20;
    /** A log's fsync can wait for all unwritten data on its disk, so the copy leaves little of it. */
    private static final int SYNC_BYTES = 16 << 20;

    private final FileSystem files;
    private final Path from;
    private final Path to;
    /** The originals of the copied files, as they were listed. */
    private final Map<Path, Stat> copied = new HashMap<>();

    private final SortedSet<Path> directories = new TreeSet<>();

    /** The content of a tree, by relative path. */
    record Listing(SortedSet<Path> directories, SortedMap<Path, Stat> files) {
        long bytes() {
            return files.values().stream().distinct().mapToLong(Stat::size).sum();
        }
    }

    /** Called before each write. Throws to end the copy. */
    interface Pace {
        void before(int bytes) throws IOException;
    }

    DirectoryCopy(FileSystem files, Path from, Path to) {
        this.files = files;
        this.from = from;
        this.to = to;
    }

    /** Lists a tree that may be changing. */
    static Listing list(FileSystem files, Path root) throws IOException {
        Listing listing = new Listing(new TreeSet<>(), new TreeMap<>());
        add(files, root, root, listing);
        return listing;
    }

    private static void add(FileSystem files, Path root, Path directory, Listing listing) throws IOException {
        listing.directories().add(root.relativize(directory));
        for (Path path : files.listPaths(directory)) {
            if (files.isDirectory(path)) {
                add(files, root, path, listing);
                continue;
            }
            try {
                listing.files().put(root.relativize(path), files.stat(path));
            } catch (NoSuchFileException deleted) {
                // Deleted since its directory was read, so it is no part of the tree.
            }
        }
    }

    /**
     * Copies the listed files that have changed, and returns their bytes. While the tree is in use, the listing must be older than a tick
     * of the file system's clock, so that any later write changes the file's modification time.
     */
    long update(Listing listing, Pace pace) throws IOException {
        for (Map.Entry<Path, Stat> file : new TreeMap<>(copied).entrySet()) {
            if (!file.getValue().equals(listing.files().get(file.getKey()))) {
                copied.remove(file.getKey());
                files.delete(to.resolve(file.getKey()));
            }
        }
        for (Path name : directories) {
            if (!listing.directories().contains(name)) {
                files.deleteTree(to.resolve(name));
            }
        }
        directories.retainAll(listing.directories());
        for (Path name : listing.directories()) {
            if (directories.add(name)) {
                files.createDirectories(to.resolve(name));
            }
        }
        Map<Stat, Path> linkable = new HashMap<>();
        copied.forEach((name, stat) -> linkable.put(stat, name));
        long bytes = 0;
        for (Map.Entry<Path, Stat> file : listing.files().entrySet()) {
            Path name = file.getKey();
            Stat stat = file.getValue();
            Path twin = linkable.get(stat);
            if (twin == null && copy(name, stat.size(), pace)) {
                linkable.put(stat, name);
                copied.put(name, stat);
                bytes += stat.size();
            } else if (twin != null && copied.putIfAbsent(name, stat) == null) {
                files.link(to.resolve(twin), to.resolve(name));
            }
        }
        return bytes;
    }

    /** Makes the copy complete and durable. Nothing may change the tree any more. */
    void finish(Pace pace) throws IOException {
        Listing listing = list(files, from);
        update(listing, pace);
        if (!listing.equals(list(files, from))) {
            throw new IOException(from + " was changed during the last pass of the copy");
        }
        for (Map.Entry<Path, Stat> file : listing.files().entrySet()) {
            Path copy = to.resolve(file.getKey());
            if (files.size(copy) != file.getValue().size()) {
                throw new IOException(copy + " has " + files.size(copy) + " bytes, expected "
                        + file.getValue().size());
            }
        }
        for (Path name : directories) {
            files.syncDirectory(to.resolve(name));
        }
    }

    /** Returns false if the original was deleted or truncated since it was listed. */
    private boolean copy(Path name, long size, Pace pace) throws IOException {
        if (size == 0) {
            // Not opened: closing any descriptor of the engine's LOCK file would release this process's lock on it.
            try (FileSystem.File target = files.create(to.resolve(name))) {
                target.sync();
            }
            return true;
        }
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, size));
        long at = 0;
        try (FileSystem.File source = files.openForRead(from.resolve(name));
                FileSystem.File target = files.create(to.resolve(name))) {
            while (at < size && source.read(chunk.clear().limit((int) Math.min(CHUNK_BYTES, size - at)), at) > 0) {
                int bytes = chunk.flip().remaining();
                pace.before(bytes);
                target.write(chunk, at);
                at += bytes;
                if (at % SYNC_BYTES < bytes) {
                    target.sync();
                }
            }
            target.sync();
        } catch (NoSuchFileException deleted) {
            return false;
        }
        if (at < size) {
            files.delete(to.resolve(name));
        }
        return at == size;
    }
}
