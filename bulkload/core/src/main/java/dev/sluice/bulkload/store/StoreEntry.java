package dev.sluice.bulkload.store;

/**
 * A file or directory in a block store.
 *
 * @param name the last element of its path
 * @param version changes whenever the file is replaced, such as an ETag; empty if the store has none
 */
public record StoreEntry(String name, boolean isDirectory, long size, String version) {
    /** Returns the entry of the file at a path. */
    public static StoreEntry file(String path, long size, String version) {
        return new StoreEntry(path.substring(path.lastIndexOf('/') + 1), false, size, version);
    }

    public static StoreEntry directory(String name) {
        return new StoreEntry(name, true, 0, "");
    }
}
