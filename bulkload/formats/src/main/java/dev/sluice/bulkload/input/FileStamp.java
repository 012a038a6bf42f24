package dev.sluice.bulkload.input;

import dev.sluice.bulkload.store.FileFaults;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** The attributes that show whether a local or remote file has been written. A directory has none, because only its entries matter. */
record FileStamp(Path path, boolean isDirectory, Map<String, Object> attributes) {
    /** Follows links. Empty if the path leads nowhere. */
    static Optional<FileStamp> of(Path path) throws IOException {
        try {
            Map<String, Object> attributes =
                    Files.readAttributes(path, "unix:isDirectory,size,lastModifiedTime,ctime,ino,mode,uid,gid,nlink");
            boolean isDirectory = Boolean.TRUE.equals(attributes.get("isDirectory"));
            return Optional.of(new FileStamp(path, isDirectory, isDirectory ? Map.of() : attributes));
        } catch (FileSystemException e) {
            if (FileFaults.isTransient(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    long size() {
        return attributes.get("size") instanceof Long size ? size : 0;
    }

    /** 0 in a store. */
    long changedAtMs() {
        return changedAt().toMillis();
    }

    FileTime changedAt() {
        return attributes.get("ctime") instanceof FileTime time ? time : FileTime.fromMillis(0);
    }

    /**
     * A copy can preserve the size and the modification time, but not the status change time. That time also advances with a new
     * permission or hard link, which is harmless. Another inode number alone means nothing, because some mounts invent them.
     */
    boolean hasContentOf(FileStamp other) {
        return shares(other, "size", "lastModifiedTime", "version")
                && (shares(other, "ctime") || (shares(other, "ino") && !shares(other, "mode", "uid", "gid", "nlink")));
    }

    private boolean shares(FileStamp other, String... names) {
        return Stream.of(names).allMatch(name -> Objects.equals(attributes.get(name), other.attributes.get(name)));
    }
}
