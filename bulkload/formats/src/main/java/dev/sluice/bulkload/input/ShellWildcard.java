package dev.sluice.bulkload.input;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** What a shell may have expanded into several local inputs. It named only the parts that existed at that moment. */
record ShellWildcard(Path directory, String kind, String prefix) {
    /** Returns a wildcard for the inputs of each directory and kind. A single input needs the name of a part. */
    static List<ShellWildcard> guess(List<Path> inputs) {
        Map<ShellWildcard, TreeSet<String>> groups = new LinkedHashMap<>();
        for (Path input : inputs) {
            if (!StoreFileSystem.isRemote(input) && input.getFileName() != null) {
                groups.computeIfAbsent(
                                new ShellWildcard(input.resolveSibling(""), InputNames.kind(input), ""),
                                key -> new TreeSet<>())
                        .add(InputNames.name(input));
            }
        }
        List<ShellWildcard> wildcards = new ArrayList<>();
        groups.forEach((group, names) -> {
            if (names.size() > 1 || names.first().matches("part-[0-9].*")) {
                String prefix = names.first().replaceFirst("[0-9].*", "");
                while (!names.last().startsWith(prefix)) {
                    prefix = prefix.substring(0, prefix.length() - 1);
                }
                wildcards.add(new ShellWildcard(group.directory, group.kind, prefix));
            }
        });
        return wildcards;
    }

    boolean matches(Path entry) {
        return InputNames.name(entry).startsWith(prefix)
                && InputNames.kind(entry).equals(kind)
                && !InputNames.isHidden(entry);
    }

    /** Also true for the directory of a job that would add matches. */
    boolean concerns(Path entry) {
        return matches(entry)
                || entry.endsWith("_temporary")
                || (InputNames.isHidden(entry) && InputNames.isUnfinished(entry));
    }

    /** Whether these matches appeared after the start of this process. Otherwise the user has left them out on purpose. */
    boolean hasMissed(List<Path> matches) throws IOException {
        long startMs = ManagementFactory.getRuntimeMXBean().getStartTime();
        for (Path match : matches) {
            if (FileStamp.of(match)
                    .filter(stamp -> stamp.changedAtMs() >= startMs)
                    .isEmpty()) {
                return false;
            }
        }
        return Files.getLastModifiedTime(directory).toMillis() >= startMs;
    }
}
