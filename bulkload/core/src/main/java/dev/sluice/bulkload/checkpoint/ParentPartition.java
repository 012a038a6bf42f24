package dev.sluice.bulkload.checkpoint;

import dev.sluice.bulkload.build.UnfitParentException;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.Layer;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.sst.SstMerge;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.transfer.PartitionCopies;
import dev.sluice.bulkload.work.ParallelFiles;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The partition of an older checkpoint, whose layers a new one has too. They are linked into the new one's place, so that neither
 * needs the other.
 */
final class ParentPartition {
    /**
     * A restore takes in all layers, and each costs it a little. If there are so many only the first is kept: what has changed since
     * is one layer again.
     */
    static final int LAYERS_MAX = 8;

    /** Of a partition with this many times the bytes of its rows a restore takes half as long again at most. */
    private static final double BYTES_SHARE_MAX = 1.4;

    static final ParentPartition NONE = new ParentPartition(List.of(), List.of());

    private final List<SstFile> files;
    private final List<Layer> layers;
    private final long rowBytes;

    private ParentPartition(List<SstFile> files, List<Layer> layers) {
        this.files = files;
        this.layers = layers;
        this.rowBytes = rowBytes(layers);
    }

    /** One layer that is in the new one's place already. */
    static ParentPartition of(List<SstFile> files, Layer layer) {
        return new ParentPartition(files, List.of(layer));
    }

    /** What is kept of that partition; fails if it does not say of all its rows which they are. */
    static ParentPartition read(FileSetSource source, int partitionIndex, Patience patience) throws IOException {
        BulkLoadInfo info = UploadedSet.read(patience, source::readInfo);
        if (partitionIndex >= info.partitionCount()) {
            throw new UnfitParentException("it has " + info.partitionCount() + " partitions");
        }
        Manifest manifest = UploadedSet.read(patience, () -> source.readManifest(info, partitionIndex));
        List<Layer> layers = manifest.layers();
        if (layers.isEmpty() && !manifest.files().isEmpty()) {
            throw new UnfitParentException("it does not say which rows it has");
        }
        List<Layer> kept = layers.size() < LAYERS_MAX ? layers : layers.subList(0, 1);
        int filesKept = kept.stream().mapToInt(Layer::files).sum();
        List<SstFile> files = manifest.files().subList(0, filesKept);
        // What is damaged there would be in every later one.
        UploadedSet.read(patience, () -> {
            source.partition(partitionIndex).checkSizes(new Manifest(files));
            return files;
        });
        return new ParentPartition(files, kept);
    }

    /** The keys of its rows, each with a digest of the value; closed by the caller. */
    SstMerge keys(PartitionCopies copies, int partitionIndex, StopSignal stop)
            throws IOException, SourceException, StoppedException {
        List<SstFile> keys =
                layers.stream().flatMap(layer -> layer.keys().stream()).toList();
        return new SstMerge(copies.fetch(partitionIndex, new Manifest(keys), stop));
    }

    /** Links one file into the set that is written. */
    interface Link {
        void make(SstFile original, SstFile linked) throws IOException;
    }

    /** The same with all its files in the place of the set that is written. */
    ParentPartition linked(String buildName, Link link) throws IOException {
        Manifest older = Manifest.ofLayers(files, layers, 0);
        Manifest linked = older.renamed(number -> new SstFileName("%s-kept-%05d.sst".formatted(buildName, number)));
        List<SstFile> from = older.allFiles();
        List<SstFile> to = linked.allFiles();
        ParallelFiles.forEach(IntStream.range(0, from.size()).boxed().toList(), i -> link.make(from.get(i), to.get(i)));
        return new ParentPartition(linked.files(), linked.layers());
    }

    /** Ends early what would not be worth it at the end. */
    void requireFewReplaced(long replacedBytes) throws UnfitParentException {
        if (replacedBytes > (BYTES_SHARE_MAX - 1) * rowBytes) {
            throw new UnfitParentException(replacedBytes + " of its " + rowBytes + " bytes, or more, have changed");
        }
    }

    /** A first layer is to have most rows: all above it are written again whenever there are {@link #LAYERS_MAX}. */
    void requireLargerThan(long newBytes) throws UnfitParentException {
        if (newBytes > rowBytes) {
            throw new UnfitParentException("its " + rowBytes + " bytes are less than half of the partition");
        }
    }

    /**
     * What the partition has with another layer on top.
     *
     * @param newFiles of that layer; none if nothing has changed
     * @param rows that the partition has now, and their bytes
     */
    Manifest with(List<SstFile> newFiles, long newBytes, List<SstFile> newKeys, long rows, long bytes)
            throws UnfitParentException {
        if (newFiles.isEmpty()) {
            return Manifest.ofLayers(files, layers, rows);
        }
        List<Layer> all = new ArrayList<>(layers);
        all.add(new Layer(newFiles.size(), newBytes, newKeys));
        long stored = rowBytes(all);
        if (all.size() > 1 && stored > BYTES_SHARE_MAX * bytes) {
            throw new UnfitParentException("with it there would be " + stored + " bytes for rows of " + bytes);
        }
        List<SstFile> allFiles = new ArrayList<>(files);
        allFiles.addAll(newFiles);
        return Manifest.ofLayers(allFiles, all, rows);
    }

    private static long rowBytes(List<Layer> layers) {
        return layers.stream().mapToLong(Layer::rowBytes).sum();
    }
}
