package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/** Finds where the paths of a store are on this machine. */
@Internal
public final class LocalPaths {
    /** The limit of Linux. */
    private static final int LINKS_MAX = 40;

    private LocalPaths() {}

    /** Empty if the store is not a local directory, or the path is not valid, which the store itself reports. */
    public static Optional<Path> of(BlockStore store, String path) {
        String place = store.describe(path);
        try {
            return place.startsWith("/") ? Optional.of(Path.of(place)) : Optional.empty();
        } catch (InvalidPathException e) {
            return Optional.empty();
        }
    }

    /** Returns the directory that many levels above an absolute path, or the root. */
    public static Path ancestor(Path path, int levels) {
        Path parent = path.getParent();
        return levels == 0 || parent == null ? path : ancestor(parent, levels - 1);
    }

    /** Returns {@code <cluster>/<app>} for the directory of a set. Names above the root are empty. */
    public static String lastTwoNames(Path directory) {
        return Objects.toString(ancestor(directory, 1).getFileName(), "") + "/"
                + Objects.toString(directory.getFileName(), "");
    }

    /** Resolves all symbolic links of an absolute path, including those whose target does not exist yet. Blocks. */
    public static Path resolve(Path path) throws IOException {
        Path next = path;
        for (int links = 0; links < LINKS_MAX; links++) {
            Path existing = next;
            while (existing.getParent() != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
                existing = existing.getParent();
            }
            Path rest =
                    existing.equals(next) ? Path.of("") : next.subpath(existing.getNameCount(), next.getNameCount());
            try {
                if (Files.exists(existing) || !Files.isSymbolicLink(existing)) {
                    return existing.toRealPath().resolve(rest).normalize();
                }
                next = existing.resolveSibling(Files.readSymbolicLink(existing)).resolve(rest);
            } catch (NoSuchFileException e) {
                next = path; // deleted meanwhile
            }
        }
        throw new IOException("too many levels of symbolic links");
    }
}
