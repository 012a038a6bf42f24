package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Recognizes the directories in which servers keep their data. It goes by their contents and not by the configuration, because other
 * servers may run on the same machine. All methods block.
 */
@Internal
public final class ServerDirectories {
    private static final int IDENTITY_BYTES_MAX = 4096;

    private ServerDirectories() {}

    /** The reason not to create files at a path that leads into the data directory of a meta server or replica server. */
    public static Optional<String> findDataDirectory(Path path) throws BlockStoreException {
        return findAncestor(path, each -> isOfReplicaServer(each) || isOfMetaServer(each))
                .map(found -> "is inside " + found + ", the data directory of a server: choose a directory outside it");
    }

    /** The reason not to use a path that leads into the directory of a replica. */
    static Optional<String> findReplica(Path path) throws BlockStoreException {
        return findAncestor(path, each -> Files.isRegularFile(each.resolve("replica.json")))
                .map(found -> "is inside " + found
                        + ", a replica in the data directory of a server: choose a directory outside it");
    }

    private static Optional<Path> findAncestor(Path path, Predicate<Path> wanted) throws BlockStoreException {
        try {
            return Stream.iterate(LocalPaths.resolve(path), Objects::nonNull, Path::getParent)
                    .filter(wanted)
                    .findFirst();
        } catch (IOException e) {
            throw LocalBlockStore.failure(path.toString(), e);
        }
    }

    private static boolean isOfReplicaServer(Path directory) {
        Path identity = directory.resolve("node.json");
        if (!Files.isRegularFile(identity)) {
            return false;
        }
        // Other programs use this file name too.
        try (InputStream in = Files.newInputStream(identity)) {
            return new String(in.readNBytes(IDENTITY_BYTES_MAX), StandardCharsets.ISO_8859_1).contains("incarnation");
        } catch (IOException e) {
            return true; // it may belong to a server that runs as another user
        }
    }

    private static boolean isOfMetaServer(Path directory) {
        Path journal = directory.resolve("journal");
        if (!Files.isDirectory(journal)) {
            return false;
        }
        try (Stream<Path> groups = Files.list(journal)) {
            return groups.anyMatch(group -> Files.exists(group.resolve("current/raft-meta")));
        } catch (IOException | UncheckedIOException e) {
            return Files.isDirectory(directory.resolve("images"));
        }
    }
}
