package dev.sluice.shell.fileset;

import dev.sluice.bulkload.input.InputVersion;
import dev.sluice.bulkload.input.RowReaders;
import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.store.FileFaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Follows the symbolic links in the paths of inputs once, so that a link such as {@code current} may be switched during the build. */
final class InputLinks {
    private final Map<Path, Path> resolved = new HashMap<>();

    private InputLinks() {}

    /** A path without links stays as it was typed. */
    static List<Path> resolve(List<Path> inputs) throws IOException {
        InputLinks links = new InputLinks();
        List<Path> paths = new ArrayList<>();
        for (Path input : inputs) {
            boolean isFile = !StoreFileSystem.isRemote(input) && !InputVersion.isStream(input);
            paths.add(isFile ? links.follow(input, inputs.size() == 1) : input);
        }
        return List.copyOf(paths);
    }

    private Path follow(Path path, boolean isOnlyInput) throws IOException {
        Path known = resolved.get(path);
        if (known == null) {
            Path parent = path.getParent();
            known = parent == null ? path : follow(parent, false).resolve(path.getFileName());
            if (Files.isSymbolicLink(known) && FileFaults.exists(known)) {
                Path target = known.toRealPath();
                // The name of a file gives its format. Among several files, it also relates the file to the others.
                if (FileFaults.isDirectory(target)
                        || (isOnlyInput && (!RowReaders.hasFormatInName(known) || hasSameFormat(known, target)))) {
                    known = target;
                }
            }
            resolved.put(path, known);
        }
        return known;
    }

    private static boolean hasSameFormat(Path link, Path target) {
        return RowReaders.hasFormatInName(target) && RowReaders.formatOfName(link) == RowReaders.formatOfName(target);
    }
}
