package dev.sluice.meta.access;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Remedy;
import dev.sluice.bulkload.fileset.SavedApp;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.FileFaults;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.store.LocalPaths;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.store.StorePolicy;
import dev.sluice.common.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A directory {@code <cluster>/<app>} in which the files of a set really are, after symbolic links are resolved.
 *
 * @param place its path or URI
 * @param cluster the name of its parent directory, which for a checkpoint is the epoch
 * @param saved present if its description is that of a checkpoint
 */
public record StoredSet(String place, String cluster, String app, Optional<SavedApp> saved) {
    /** Returns the set's own directory, followed by those into which its partitions and files are linked. Blocks. */
    public static List<StoredSet> reachedFrom(BlockStore store, FileSetLocation location) throws SourceException {
        Path directory = LocalPaths.of(store, location.directory()).orElse(null);
        if (directory == null) {
            return List.of(new StoredSet(
                    store.describe(location.directory()),
                    location.cluster(),
                    location.app(),
                    findSaved(store, location.directory())));
        }
        Set<Path> reached = new LinkedHashSet<>();
        try {
            reached.add(LocalPaths.resolve(directory));
            for (String name : store.list(location.directory())) {
                Path child = directory.resolve(name);
                addIfLinked(reached, child, 1);
                if (name.matches("[0-9]+")) {
                    for (String file : store.list(location.directory() + "/" + name)) {
                        addIfLinked(reached, child.resolve(file), 2);
                    }
                }
            }
        } catch (IOException e) {
            throw new SourceException(
                    directory.toString(),
                    "cannot be listed: " + e.getMessage(),
                    ErrorCode.ERR_FS_INTERNAL,
                    StorePolicy.isTransient(e) || FileFaults.isTransient(e) ? Remedy.RETRY : Remedy.FIX_THE_SOURCE,
                    e);
        }
        if (reached.size() > LoadPlan.ALLOWED_SETS_MAX) {
            throw new SourceException(
                    directory.toString(),
                    "has symbolic links into " + reached.size() + " directories, above the limit of "
                            + LoadPlan.ALLOWED_SETS_MAX + ": copy the files, or ask a super user",
                    ErrorCode.ERR_INVALID_PARAMETERS,
                    Remedy.FIX_THE_SOURCE);
        }
        List<StoredSet> sets = new ArrayList<>();
        for (Path each : reached) {
            String[] names = LocalPaths.lastTwoNames(each).split("/", 2);
            sets.add(new StoredSet(
                    each.toString(),
                    names[0],
                    names[1],
                    findSaved(LocalBlockStore.ofAbsolutePaths(), each.toString())));
        }
        return Collections.unmodifiableList(sets);
    }

    /** The form in which a load's plan names the sets. */
    public static List<String> names(List<StoredSet> sets) {
        return sets.stream().map(set -> set.cluster + "/" + set.app).toList();
    }

    /** @param depth how far below a set's directory such a file is stored */
    private static void addIfLinked(Set<Path> reached, Path file, int depth) throws IOException {
        if (Files.isSymbolicLink(file)) {
            reached.add(LocalPaths.ancestor(LocalPaths.resolve(file), depth));
        }
    }

    /** Without an intact description, only the names of the directories identify the set. */
    private static Optional<SavedApp> findSaved(BlockStore store, String directory) throws SourceException {
        try {
            return new PartitionSource(store, directory + "/0").readInfo().savedApp();
        } catch (SourceException e) {
            if (e.code() == ErrorCode.ERR_OBJECT_NOT_FOUND || e.code() == ErrorCode.ERR_CORRUPTION) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
