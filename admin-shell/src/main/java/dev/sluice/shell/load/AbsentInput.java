package dev.sluice.shell.load;

import dev.sluice.bulkload.store.MountPoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** An input that is missing below an empty directory or a broken link. Either its mount is absent, or its export has not started. */
record AbsentInput(Path file, Path mountPoint) {
    private static final int LINKS_MAX = 40;

    static Optional<AbsentInput> find(Path file) throws IOException {
        if (!Files.notExists(file)) {
            return Optional.empty();
        }
        Optional<Path> empty = Stream.of(followBrokenLinks(file), file)
                .flatMap(path -> Stream.ofNullable(path.getParent()))
                .flatMap(parent -> MountPoints.findEmpty(parent).stream())
                .findFirst();
        return empty.map(directory -> new AbsentInput(file, directory));
    }

    private static Path followBrokenLinks(Path file) throws IOException {
        Path target = file;
        int links = 0;
        for (Path at = file; at != null && Files.notExists(at) && links < LINKS_MAX; ) {
            if (Files.isSymbolicLink(at)) {
                target = at.resolveSibling(Files.readSymbolicLink(at)).resolve(at.relativize(target));
                at = target;
                links++;
            } else {
                at = at.getParent();
            }
        }
        return target;
    }

    /** A wrong name in an existing directory is just as likely as an absent mount, so only a scheduler should wait. */
    boolean isWorthWaiting() {
        return !mountPoint.equals(file.getParent());
    }

    String describe() {
        return file + ": no such file, and " + mountPoint
                + (MountPoints.findEmpty(mountPoint).isPresent() ? " is" : " was")
                + " empty: check the path, and that its file system is mounted";
    }
}
