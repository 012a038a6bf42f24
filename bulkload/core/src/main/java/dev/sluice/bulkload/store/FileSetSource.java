package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.Origin;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.work.ParallelFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A file set in a store. */
public record FileSetSource(BlockStore store, FileSetLocation location) {
    /** Reads and checks the description. A missing one is ERR_OBJECT_NOT_FOUND, a malformed one ERR_CORRUPTION. */
    public BulkLoadInfo readInfo() throws SourceException {
        return partition(0).readInfo();
    }

    /**
     * True if the set took the place of another and that did not come to its end, or is not there yet: its manifests may not be
     * where readers look for them that know no digests.
     */
    public boolean isInSwitch() throws SourceException {
        return partition(0).readInfo(BulkLoadInfo::isInSwitch);
    }

    /** How it came to be, as far as the description says. */
    public Origin readOrigin() throws SourceException {
        return partition(0).readInfo(Origin::parse);
    }

    /** Reads the manifest of a partition, and refuses it if it is of another build than the description. */
    public Manifest readManifest(BulkLoadInfo info, int partitionIndex) throws SourceException {
        return useManifest(info, partitionIndex, manifest -> manifest);
    }

    /**
     * Reads a manifest as {@link #readManifest} does, and passes it to the function. The manifest counts against the process's
     * memory for concurrent reads until the function returns, so the function must not read another manifest or description.
     */
    public <T> T useManifest(BulkLoadInfo info, int partitionIndex, Function<Manifest, T> use) throws SourceException {
        try (Parsed<Manifest> manifest = openManifest(info, partitionIndex)) {
            return use.apply(manifest.content());
        }
    }

    private Parsed<Manifest> openManifest(BulkLoadInfo info, int partitionIndex) throws SourceException {
        PartitionSource partition = partition(partitionIndex);
        Parsed<Manifest> manifest = info.manifestDigests().isEmpty()
                ? partition.readManifestAt(partition.manifestPath())
                : partition.findManifest(info.manifestDigests().get(partitionIndex));
        try {
            info.requireManifest(
                    partition.manifestPath(), partitionIndex, manifest.content().digest());
            return manifest;
        } catch (SourceException e) {
            manifest.close();
            throw e;
        }
    }

    /** A whole set as it is described: that of one moment. */
    public record Description(BulkLoadInfo info, List<Manifest> manifests) {}

    /** Reads the description and all manifests, and refuses a set that is replaced meanwhile. */
    public Description readAll() throws SourceException {
        BulkLoadInfo info = readInfo();
        List<Manifest> manifests = new ArrayList<>();
        for (int i = 0; i < info.partitionCount(); i++) {
            manifests.add(readManifest(info, i));
        }
        if (!readInfo().equals(info)) {
            throw SourceException.damaged(location.infoPath(), "changed while the manifests were read");
        }
        return new Description(info, manifests);
    }

    /**
     * What a look at a whole set has found.
     *
     * @param rows of all partitions; 0 if the set does not say
     * @param bytes of all files
     */
    public record Contents(BulkLoadInfo info, long rows, long bytes) {}

    /** Finds all that the set names, by name and size, without reading any row. Refuses a set of which something is missing or cut. */
    public Contents requireWhole() throws SourceException {
        BulkLoadInfo info = readInfo();
        AtomicReference<@Nullable SourceException> fault = new AtomicReference<>();
        LongAdder rows = new LongAdder();
        LongAdder bytes = new LongAdder();
        try {
            ParallelFiles.forEach(
                    IntStream.range(0, info.partitionCount()).boxed().toList(), index -> {
                        try (Parsed<Manifest> parsed = openManifest(info, index)) {
                            Manifest manifest = parsed.content();
                            partition(index).checkSizes(manifest);
                            rows.add(manifest.rows().orElse(0));
                            bytes.add(manifest.totalBytes());
                        } catch (SourceException e) {
                            fault.compareAndSet(null, e);
                            throw new IOException(e);
                        }
                    });
        } catch (IOException e) {
            SourceException found = fault.get();
            throw found != null ? found : SourceException.ofNode(location.directory(), e);
        }
        return new Contents(info, rows.sum(), bytes.sum());
    }

    /** The part of one partition. */
    public PartitionSource partition(int partitionIndex) {
        return new PartitionSource(store, location.partitionPath(partitionIndex));
    }
}
