package dev.sluice.bulkload.input;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.input.column.DirectoryColumns;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Lists the files below an input directory. Every entry that is committed data is listed or is an error. Symbolic links are followed last, so
 * that a file with several paths is listed once, under its own.
 */
final class DirectoryListing {
    private final Path input;
    private final Predicate<String> wanted;
    private final TableDirectories tables;
    private final CommittedFiles committed;
    private final DynamoDbExports dynamoDbExports = new DynamoDbExports();
    private final List<Path> files = new ArrayList<>();
    private final Deque<Path> links = new ArrayDeque<>();

    /** The directory columns with which each real path has been listed. */
    private final Map<Path, List<DirectoryColumns>> listed = new HashMap<>();

    private DirectoryListing(Path input, Predicate<String> wanted, TableDirectories tables, CommittedFiles committed) {
        this.input = input;
        this.wanted = wanted;
        this.tables = tables;
        this.committed = committed;
    }

    /** Returns the files in the order of their paths. {@code wanted} selects among the names of the input's own entries. */
    static List<Path> of(Path input, Predicate<String> wanted, TableDirectories tables, CommittedFiles committed)
            throws IOException {
        DirectoryListing listing = new DirectoryListing(input, wanted, tables, committed);
        Path real = input.toRealPath();
        tables.requireOutsideTables(input, real);
        listing.add(input, real, Files.readAttributes(real, BasicFileAttributes.class));
        while (!listing.links.isEmpty()) {
            listing.follow(listing.links.removeFirst());
        }
        Collections.sort(listing.files);
        return listing.files;
    }

    /** Resolves a path, and names the target if it is a broken link. */
    static Path realPath(Path path) throws IOException {
        try {
            return path.toRealPath();
        } catch (AccessDeniedException e) {
            throw notReadable(path, e);
        } catch (IOException e) {
            if (!Files.isSymbolicLink(path)) {
                throw e;
            }
            throw new IOException(
                    path + ": is a broken symbolic link to " + Files.readSymbolicLink(path)
                            + ": restore its target, or remove the link",
                    e);
        }
    }

    private void follow(Path link) throws IOException {
        Path real = realPath(link);
        if (isCycle(link, real)) {
            if (!listed.containsKey(real)) {
                throw new IOException(link + ": is a symbolic link to " + real
                        + ", which contains the link and is not part of the input: remove the link");
            }
            return;
        }
        tables.requireOutsideTables(link, real);
        add(link, real, Files.readAttributes(real, BasicFileAttributes.class));
    }

    /** Whether the target contains a directory on the way from the input to the link. */
    private boolean isCycle(Path link, Path target) throws IOException {
        Path directory = input;
        for (Path name : input.relativize(link)) {
            if (directory.toRealPath().startsWith(target)) {
                return true;
            }
            directory = directory.resolve(name);
        }
        return false;
    }

    private void add(Path path, Path real, BasicFileAttributes attributes) throws IOException {
        if (attributes.isSymbolicLink()) {
            links.addLast(path);
        } else if (attributes.isDirectory()) {
            if (isNew(real, path.resolve("file"))) {
                addEntries(path, real);
            }
        } else if (!attributes.isRegularFile()) {
            throw new IOException(path + ": is not a regular file: remove it, or pass it as an input of its own");
        } else if (isNew(real, path)) {
            files.add(path);
        }
    }

    /** A second path to the same data yields other rows only if its directories give other column values. */
    private boolean isNew(Path real, Path file) throws IOException {
        DirectoryColumns columns = DirectoryColumns.of(input, file);
        List<DirectoryColumns> earlier = listed.computeIfAbsent(real, path -> new ArrayList<>(1));
        if (earlier.stream().anyMatch(other -> other.columns().containsAll(columns.columns()))) {
            return false;
        }
        return earlier.add(columns);
    }

    private void addEntries(Path directory, Path real) throws IOException {
        List<Path> entries = new ArrayList<>();
        try {
            try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
                stream.forEach(entries::add);
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
            tables.requirePlain(directory);
            dynamoDbExports.removeManifests(directory, entries);
            Collections.sort(entries);
            List<Path> selected = committed.select(directory, entries, directory.equals(input) ? wanted : name -> true);
            if (!directory.equals(input) && selected.contains(directory.resolve(FileSetLocation.INFO_NAME))) {
                throw new IOException(input + ": contains file sets or app checkpoints, such as " + directory
                        + ", which need not be the newest: give the directory of one as the only input of sluice load,"
                        + " or restore the newest checkpoint with restore_app --from");
            }
            for (Path entry : selected) {
                add(
                        entry,
                        real.resolve(entry.getFileName()),
                        Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS));
            }
        } catch (AccessDeniedException e) {
            throw notReadable(directory, e);
        }
    }

    private static IOException notReadable(Path path, AccessDeniedException e) {
        return new IOException(path + ": is not readable by this user: grant access, or move it out of the input", e);
    }
}
