package dev.sluice.bulkload.input.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A path in a store. An absolute path is shown as its URI. Stores have no links, and no names such as {@code ..}. */
record RemotePath(StoreFileSystem getFileSystem, boolean isAbsolute, List<String> names) implements Path {
    /** The path as {@link dev.sluice.bulkload.store.BlockStore} takes it. */
    String inStore() {
        return (isAbsolute ? "/" : "") + String.join("/", names);
    }

    RemotePath child(String name) {
        return resolve(new RemotePath(getFileSystem, false, List.of(name)));
    }

    @Override
    public @Nullable Path getRoot() {
        return isAbsolute ? new RemotePath(getFileSystem, true, List.of()) : null;
    }

    @Override
    public @Nullable Path getFileName() {
        return names.isEmpty() ? null : getName(names.size() - 1);
    }

    @Override
    public @Nullable RemotePath getParent() {
        return names.size() < (isAbsolute ? 1 : 2)
                ? null
                : new RemotePath(getFileSystem, isAbsolute, names.subList(0, names.size() - 1));
    }

    @Override
    public int getNameCount() {
        return names.size();
    }

    @Override
    public Path getName(int index) {
        return subpath(index, index + 1);
    }

    @Override
    public Path subpath(int from, int to) {
        return new RemotePath(getFileSystem, false, names.subList(from, to));
    }

    @Override
    public boolean startsWith(Path other) {
        return other.getNameCount() <= names.size()
                && other.equals(new RemotePath(getFileSystem, isAbsolute, names.subList(0, other.getNameCount())));
    }

    @Override
    public boolean endsWith(Path other) {
        return equals(other) || other.equals(subpath(Math.max(0, names.size() - other.getNameCount()), names.size()));
    }

    @Override
    public RemotePath resolve(Path other) {
        RemotePath below = (RemotePath) other;
        return below.isAbsolute
                ? below
                : new RemotePath(
                        getFileSystem,
                        isAbsolute,
                        Stream.concat(names.stream(), below.names.stream()).toList());
    }

    @Override
    public Path relativize(Path other) {
        if (!other.startsWith(this)) {
            throw new IllegalArgumentException(other + " is not below " + this);
        }
        return other.subpath(names.size(), other.getNameCount());
    }

    @Override
    public Path normalize() {
        return this;
    }

    @Override
    public Path toAbsolutePath() {
        return new RemotePath(getFileSystem, true, names);
    }

    @Override
    public Path toRealPath(LinkOption... options) {
        return toAbsolutePath();
    }

    @Override
    public URI toUri() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchKey register(WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
        throw new UnsupportedOperationException();
    }

    /** The order of local paths, because the order of the files decides which record of a key is the last. */
    @Override
    public int compareTo(Path other) {
        return Arrays.compareUnsigned(
                toString().getBytes(UTF_8), other.toString().getBytes(UTF_8));
    }

    @Override
    public String toString() {
        return (isAbsolute ? getFileSystem.uri() : "") + inStore();
    }
}
