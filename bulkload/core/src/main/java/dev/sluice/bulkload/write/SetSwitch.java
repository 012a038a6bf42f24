package dev.sluice.bulkload.write;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.Remedy;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.work.ParallelFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes files that are in a store a set, in the place of the set that is there, if there is one.
 *
 * <p>The description is what counts, and it is replaced in one step: before it readers find the older set whole, after it the new
 * one. The new manifests lie beside the older ones until then, under names with their digests, and take their places after it.
 * A description that is written while older manifests may be in their places says so, for readers that know no digests.
 */
public final class SetSwitch {
    private static final Logger LOG = LoggerFactory.getLogger(SetSwitch.class);

    private final BlockStore store;
    private final FileSetLocation location;
    private final FileSetSource source;
    private final Patience patience;
    private final boolean hasSidecars;
    private final SmallFiles files;
    /** Without their sidecars, which are listed as well. */
    private final SmallFiles listed;

    private final long nowWallMs;
    private boolean mayBeDone;

    /**
     * @param hasSidecars true to write {@code .<name>.meta} files, which Pegasus wants in a local directory
     * @param nowWallMs tells files of builds that have ended
     */
    public SetSwitch(
            BlockStore store, FileSetLocation location, boolean hasSidecars, Patience patience, long nowWallMs) {
        this.store = store;
        this.location = location;
        this.source = new FileSetSource(store, location);
        this.patience = patience;
        this.hasSidecars = hasSidecars;
        this.files = new SmallFiles(store, hasSidecars, patience);
        this.listed = new SmallFiles(store, false, patience);
        this.nowWallMs = nowWallMs;
    }

    /**
     * What was there.
     *
     * @param isKnown false if the store does not let it be read: there may be a set or none
     * @param names of its files by partition, as far as they can be read
     */
    private record Older(boolean isKnown, Optional<BulkLoadInfo> info, Map<Integer, Set<String>> names) {
        static final Older UNKNOWN = new Older(false, Optional.empty(), Map.of());
    }

    /** True if the new set is there, or may be: then its files must stay, even if {@link #perform} has failed. */
    public boolean mayBeDone() {
        return mayBeDone;
    }

    /** What failed before {@link #perform}, with which set is there therefore. */
    IOException beforeSwitch(IOException failure) {
        Older older;
        try {
            older = new Older(true, readInfo(), Map.of());
        } catch (IOException e) {
            failure.addSuppressed(e);
            older = Older.UNKNOWN;
        }
        return told(older, false, failure);
    }

    /**
     * Does it, and deletes the files of the older set. If it fails the older set is there, or the message says that the new one
     * is, or that it is not known.
     *
     * @param info with the digests of the manifests
     */
    public void perform(BulkLoadInfo info, List<Manifest> manifests) throws IOException {
        List<Integer> partitions = IntStream.range(0, manifests.size()).boxed().toList();
        Older older;
        try {
            older = readOlder();
        } catch (IOException e) {
            throw told(Older.UNKNOWN, false, e);
        }
        boolean replaces = older.info.isPresent() || !older.isKnown;
        boolean isSent = false;
        try {
            if (replaces) {
                ParallelFiles.forEach(
                        partitions,
                        i -> files.put(pathByDigest(info, i), manifests.get(i).toJson()));
                isSent = true;
                files.put(location.infoPath(), info.toJsonInSwitch());
            } else {
                // What is there may be no description.
                files.delete(location.infoPath());
                putInPlace(manifests, partitions);
                isSent = true;
                files.putNew(location.infoPath(), info.toJson());
            }
        } catch (IOException e) {
            requireDone(info, older, isSent, e);
        }
        mayBeDone = true;
        try {
            if (replaces) {
                // The files before the manifest that names them: whoever ends in between, the next build finds them.
                deleteFiles(older);
                putInPlace(manifests, partitions);
                if (older.isKnown) {
                    requireOwn(info);
                }
                files.put(location.infoPath(), info.toJson());
            }
            files.putSidecar(location.infoPath(), info.toJson());
        } catch (IOException e) {
            throw new IOException(
                    store.describe(location.directory())
                            + ": the new set is there and can be loaded, but not by Pegasus before it is built again: "
                            + e.getMessage(),
                    e);
        }
        if (older.isKnown) {
            deleteWhatIsNotNamed(older, info, manifests);
        }
    }

    private String pathByDigest(BulkLoadInfo info, int partition) {
        return location.manifestPath(partition, info.manifestDigests().get(partition));
    }

    private void putInPlace(List<Manifest> manifests, List<Integer> partitions) throws IOException {
        ParallelFiles.forEach(partitions, i -> {
            byte[] content = manifests.get(i).toJson();
            files.put(location.manifestPath(i), content);
            files.putSidecar(location.manifestPath(i), content);
        });
    }

    /**
     * Returns if the description is the new one in spite of the failure: the answer to the last put may have been lost.
     *
     * @param isSent false if the store was not given the description yet
     */
    private void requireDone(BulkLoadInfo info, Older older, boolean isSent, IOException failure) throws IOException {
        Optional<BulkLoadInfo> found;
        try {
            found = readInfo();
        } catch (IOException e) {
            mayBeDone = isSent;
            failure.addSuppressed(e);
            throw told(older, isSent, failure);
        }
        if (found.equals(Optional.of(info))) {
            LOG.info("{}: the set is complete, though the store said: {}", location.directory(), failure.getMessage());
            return;
        }
        if (!found.equals(older.info)) {
            throw new IOException(
                    store.describe(location.infoPath())
                            + ": another build has written it meanwhile, and this one has given up: build one after the"
                            + " other",
                    failure);
        }
        for (int i = 0; i < info.partitionCount(); i++) {
            files.deleteQuietly(older.info.isPresent() ? pathByDigest(info, i) : location.manifestPath(i));
        }
        throw told(older, false, failure);
    }

    private IOException told(Older older, boolean isSent, IOException failure) {
        return new IOException(
                store.describe(location.directory()) + ": " + whatIsThere(older, isSent) + ": " + failure.getMessage(),
                failure);
    }

    /** As far as it can be told of a store that does not answer. */
    private static String whatIsThere(Older older, boolean isSent) {
        if (isSent) {
            return "it is not known whether the new set is there or the older one (sluice fileset describe tells)";
        }
        if (!older.isKnown) {
            return "the new set is not there, and an older one is as it was";
        }
        return older.info.isPresent() ? "the older set is there, as it was" : "no set is there";
    }

    private void deleteFiles(Older older) throws IOException {
        ParallelFiles.forEach(older.names.keySet(), i -> {
            for (String name : older.names.getOrDefault(i, Set.of())) {
                listed.deleteQuietly(location.partitionPath(i) + "/" + name);
            }
        });
    }

    private void requireOwn(BulkLoadInfo info) throws IOException {
        if (!readInfo().equals(Optional.of(info))) {
            throw new IOException(store.describe(location.infoPath())
                    + ": another build has written it meanwhile: build one after the other");
        }
    }

    /**
     * A build does not begin to replace what it could not read for now. What it may never read it replaces unseen: S3 answers so
     * also where nothing is, to who may not list.
     */
    private Older readOlder() throws IOException {
        try {
            return readKnown();
        } catch (BlockStoreException e) {
            if (!e.isDenied()) {
                throw e;
            }
            LOG.warn("{}: files of an older set stay, if there is one: {}", location.directory(), e.getMessage());
            return Older.UNKNOWN;
        }
    }

    private Older readKnown() throws IOException {
        Optional<BulkLoadInfo> info = readInfo();
        Map<Integer, Set<String>> names = new ConcurrentHashMap<>();
        ParallelFiles.forEach(partitionsThere(), i -> {
            Stream<Optional<Manifest>> manifests = Stream.of(
                    read(source.partition(i)::readManifest),
                    // In a switch that did not come to its end it is another one.
                    info.isPresent() && i < info.get().partitionCount()
                            ? read(() -> source.readManifest(info.get(), i))
                            : Optional.empty());
            names.put(
                    i,
                    manifests
                            .flatMap(Optional::stream)
                            .flatMap(manifest -> manifest.allFiles().stream())
                            .map(file -> file.name().value())
                            .collect(Collectors.toSet()));
        });
        return new Older(true, info, names);
    }

    private List<Integer> partitionsThere() throws IOException {
        List<Integer> partitions = new ArrayList<>();
        for (String name : patience.call(() -> store.list(location.directory()))) {
            if (name.matches("0|[1-9][0-9]{0,8}")) {
                partitions.add(Integer.valueOf(name));
            }
        }
        return partitions;
    }

    private Optional<BulkLoadInfo> readInfo() throws IOException {
        return read(source::readInfo);
    }

    private interface Read<T> {
        T read() throws SourceException;
    }

    /** Empty if it is not there, or not what it should be. */
    private <T> Optional<T> read(Read<T> read) throws IOException {
        return patience.call(() -> {
            try {
                return Optional.of(read.read());
            } catch (SourceException e) {
                // One that is missing or damaged is not there; of one that may not be read that is not known.
                Kind kind = e.getCause() instanceof BlockStoreException failure
                        ? failure.kind()
                        : e.remedy() == Remedy.FIX_THE_SOURCE ? Kind.NOT_FOUND : Kind.TRANSIENT;
                if (kind != Kind.NOT_FOUND) {
                    String message = "the set that is there cannot be read: " + e.getMessage();
                    throw e.getCause() instanceof BlockStoreException failure && failure.isDenied()
                            ? BlockStoreException.denied(message, e)
                            : new BlockStoreException(kind, message, e);
                }
                LOG.debug("nothing to replace: {}", e.getMessage());
                return Optional.empty();
            }
        });
    }

    /** Files of the older set, manifests that lie beside others, and what builds have left that did not come to their end. */
    private void deleteWhatIsNotNamed(Older older, BulkLoadInfo info, List<Manifest> manifests) {
        try {
            ParallelFiles.forEach(partitionsThere(), i -> {
                Manifest manifest = i < manifests.size() ? manifests.get(i) : null;
                Set<String> olderNames = older.names.getOrDefault(i, Set.of());
                if (manifest != null && !isInPlace(i, manifest)) {
                    files.put(pathByDigest(info, i), manifest.toJson());
                    LOG.warn(
                            "{}: is of another build, which works at the same time; the set's own lies beside it",
                            location.manifestPath(i));
                    return;
                }
                List<String> there = patience.call(() -> store.list(location.partitionPath(i)));
                int stay = 0;
                for (String name : there) {
                    String file = SmallFiles.fileOf(name);
                    boolean isOldSidecar = !hasSidecars && !file.equals(name);
                    if (isOldSidecar || isNeedless(file, manifest, olderNames)) {
                        listed.deleteQuietly(location.partitionPath(i) + "/" + name);
                    } else {
                        stay++;
                    }
                }
                if (stay == 0) {
                    listed.deleteQuietly(location.partitionPath(i));
                }
            });
            if (!hasSidecars) {
                listed.deleteQuietly(SmallFiles.sidecar(location.infoPath()));
            }
        } catch (IOException e) {
            LOG.warn(
                    "{}: files that the set does not need could not all be deleted: {}",
                    location.directory(),
                    e.getMessage());
        }
    }

    private boolean isInPlace(int partition, Manifest manifest) throws IOException {
        Optional<Manifest> found = read(source.partition(partition)::readManifest);
        return found.isPresent() && Arrays.equals(found.get().toJson(), manifest.toJson());
    }

    private boolean isNeedless(String name, @Nullable Manifest manifest, Set<String> olderNames) {
        if (name.equals(FileSetLocation.MANIFEST_NAME)) {
            return manifest == null;
        }
        boolean isNamed = manifest != null
                && manifest.allFiles().stream()
                        .anyMatch(file -> file.name().value().equals(name));
        return !isNamed
                && (olderNames.contains(name)
                        || name.startsWith(FileSetLocation.manifestName(""))
                        || BuildName.isOfEndedBuild(name, nowWallMs));
    }
}
