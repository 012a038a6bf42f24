package dev.sluice.bulkload.sst;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.rows.SliceCursor;
import dev.sluice.bulkload.table.PendingRows;
import dev.sluice.bulkload.table.TableChecksums;
import dev.sluice.bulkload.table.TablePatcher;
import dev.sluice.bulkload.table.TableRows;
import dev.sluice.bulkload.table.UnsupportedTableLayoutException;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.Internal;
import dev.sluice.common.file.ExtractedLibraries;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.NativePath;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;

/** Applies changes to the files of one layer. A file without a change is linked, and any other is copied by a {@link TablePatcher}. Internal. */
@Internal
public final class LayerPatcher {
    static {
        RocksDB.loadLibrary();
        ExtractedLibraries.deleteLoaded();
    }

    private static final int GROWTH_FACTOR_MAX = 4;

    private final FileSystem files;
    private final IntFunction<Path> paths;
    private final long targetBytes;
    private final LongConsumer onWritten;
    private final List<Path> result = new ArrayList<>();
    private byte[] upperBound = {};
    private long rows;

    /**
     * @param paths maps a 0-based file number to the file's path
     * @param onWritten receives the size of each file that is not a link
     */
    public LayerPatcher(FileSystem files, IntFunction<Path> paths, long targetBytes, LongConsumer onWritten) {
        this.files = files;
        this.paths = paths;
        this.targetBytes = targetBytes;
        this.onWritten = onWritten;
    }

    /** Returns the new layer's files, whose content is durable. Throws {@link SstException} if a file is corrupt or cannot be patched. */
    public List<Path> apply(List<Path> layer, SliceCursor changes, StopSignal stop)
            throws IOException, StoppedException {
        PendingRows pending = new PendingRows(changes, stop);
        for (int i = 0; i < layer.size(); i++) {
            stop.throwIfStopped();
            Path source = layer.get(i);
            try {
                // Ascending ids must neither grow the last file for ever, nor add a tiny file each night.
                patch(source, pending, i == layer.size() - 1 && files.size(source) < targetBytes / 2);
            } catch (RocksDBException | UnsupportedTableLayoutException e) {
                throw unfit(source, String.valueOf(e.getMessage()));
            }
        }
        append(pending);
        return List.copyOf(result);
    }

    /** The rows and tombstones of the new layer. */
    public long rows() {
        return rows;
    }

    private void patch(Path source, PendingRows pending, boolean takesRest)
            throws IOException, RocksDBException, UnsupportedTableLayoutException, StoppedException {
        Path target = paths.apply(result.size());
        try (Options options = new Options();
                NativePath opened = NativePath.of(source);
                SstFileReader reader = new SstFileReader(options);
                FileSystem.File file = files.openForRead(source)) {
            reader.open(opened.toString());
            TableProperties properties = reader.getTableProperties();
            if (!TableRows.canRead(properties)) {
                throw unfit(source, "Sluice has not written it");
            }
            TablePatcher.Bounds bounds = TablePatcher.boundsOf(file);
            if (Arrays.compareUnsigned(upperBound, bounds.first()) >= 0) {
                throw unfit(source, "it overlaps the previous file");
            }
            upperBound = bounds.upper();
            long kept = properties.getNumEntries();
            if (takesRest ? pending.hasRow() : pending.compareKey(upperBound, upperBound.length) <= 0) {
                try (DurableOutput out = new DurableOutput(files.create(target), bytes -> {}, true)) {
                    kept = new TablePatcher(file, properties, pending, out, GROWTH_FACTOR_MAX * targetBytes)
                            .write(takesRest);
                    out.finish();
                }
                onWritten.accept(files.size(target));
            } else {
                TableChecksums.verify(reader, opened.toString());
                files.link(source, target);
            }
            rows += kept;
            if (kept == 0) {
                files.delete(target);
            } else {
                result.add(target);
            }
        }
    }

    private void append(PendingRows pending) throws IOException, StoppedException {
        int first = result.size();
        try (SstWriter writer = new SstWriter(
                number -> paths.apply(first + number),
                new SstOptions(targetBytes, SstOptions.DEFAULTS.compression()))) {
            for (SliceCursor row = pending.row(); pending.hasRow(); pending.advance()) {
                if (!row.isDeletionMark()) {
                    writer.add(
                            row.keyArray(), 0, row.keyLength(), row.valueArray(), row.valueOffset(), row.valueLength());
                    rows++;
                }
            }
            for (Path written : writer.finish()) {
                onWritten.accept(files.size(written));
                result.add(written);
            }
        }
    }

    private static SstException unfit(Path source, String reason) {
        return new SstException(SourceException.damaged(source.toString(), reason));
    }
}
