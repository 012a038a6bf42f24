package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.Origin;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.work.ParallelFiles;
import dev.sluice.common.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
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
        String path = location.infoPath();
        return BulkLoadInfo.isInSwitch(
                path, StoredObjects.read(store, path, BulkLoadInfo.BYTES_MAX, ErrorCode.ERR_OBJECT_NOT_FOUND));
    }

    /** How it came to be, as far as the description says. */
    public Origin readOrigin() throws SourceException {
        String path = location.infoPath();
        return Origin.parse(
                path, StoredObjects.read(store, path, BulkLoadInfo.BYTES_MAX, ErrorCode.ERR_OBJECT_NOT_FOUND));
    }

    /** Reads the manifest of a partition, and refuses it if it is of another build than the description. */
    public Manifest readManifest(BulkLoadInfo info, int partitionIndex) throws SourceException {
        PartitionSource partition = partition(partitionIndex);
        Manifest manifest = info.manifestDigests().isEmpty()
                ? partition.readManifest()
                : partition.findManifest(info.manifestDigests().get(partitionIndex));
        info.requireManifest(partition.manifestPath(), partitionIndex, manifest.digest());
        return manifest;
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
                        try {
                            Manifest manifest = readManifest(info, index);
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
