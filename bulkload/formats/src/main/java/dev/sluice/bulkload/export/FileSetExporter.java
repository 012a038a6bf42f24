package dev.sluice.bulkload.export;

import dev.sluice.bulkload.build.RowBytes;
import dev.sluice.bulkload.build.RowFormat;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.rows.DeletionMark;
import dev.sluice.bulkload.transfer.PartitionCopies;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.data.StoredValue;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;

/**
 * Writes the rows of a set or app checkpoint to a stream, partition by partition and in key order. Layers are merged, and deleted rows are
 * omitted. A build reads the result back as the same rows. Each instance performs one export.
 */
public final class FileSetExporter {
    private static final int ROWS_BETWEEN_REPORTS = 1024;

    private final PartitionCopies copies;
    private final Settings settings;
    private final StopSignal stop;
    private final Consumer<Progress> listener;
    private long rows;
    private long expiredRows;
    private long largestRowBytes;
    private long longRecords;
    private long unbuildableRows;

    /**
     * What to write.
     *
     * @param format CSV, JSON lines or Parquet
     * @param escapesFormulas whether CSV cells that a spreadsheet would run get a leading apostrophe
     * @param nowWallMs the time at which expiry is judged
     */
    public record Settings(RowFormat format, boolean escapesFormulas, boolean includesExpired, long nowWallMs) {
        public Settings {
            if (format != RowFormat.CSV && format != RowFormat.JSON_LINES && format != RowFormat.PARQUET) {
                throw new IllegalArgumentException(
                        "an export cannot be written in this format: expected csv, jsonl or parquet");
            }
        }
    }

    /** How far the export is. It is scanning during the pass that finds the column types of a Parquet file. */
    public record Progress(boolean isScanning, int partitionsDone, int partitionCount, long rows) {}

    /**
     * What was written.
     *
     * @param expiredRows omitted rows
     * @param largestRowBytes the largest stored size among the rows that a build accepts
     * @param longRecords rows that a build accepts from Parquet, but whose text is too long
     * @param unbuildableRows rows that a build refuses in any format, for their size, their empty key or their expiry time
     */
    public record Result(
            long rows,
            long expiredRows,
            long base64Cells,
            long escapedCells,
            long largestRowBytes,
            long longRecords,
            long unbuildableRows) {}

    public FileSetExporter(PartitionCopies copies, Settings settings, StopSignal stop, Consumer<Progress> listener) {
        this.copies = copies;
        this.settings = settings;
        this.stop = stop;
        this.listener = listener;
    }

    /** Exports the set, and leaves the stream open. After a failure, the stream does not hold a well-formed file. */
    public Result export(BulkLoadInfo info, OutputStream out) throws SourceException, IOException, StoppedException {
        if (settings.format() == RowFormat.PARQUET) {
            // Reports a missing plugin before the long scan.
            ParquetOutput.open(OutputStream.nullOutputStream(), new ParquetOutput.TextColumns(true, true, true));
            ParquetOutput parquet = ParquetOutput.open(out, textColumns(info));
            readAll(info, row -> {
                parquet.write(row.hashKey(), row.sortKey(), row.value(), row.expireAtUnixSeconds());
                count(row, 0);
            });
            parquet.finish();
            return new Result(rows, expiredRows, 0, 0, largestRowBytes, longRecords, unbuildableRows);
        }
        TextOutput text = new TextOutput(out, settings.format() == RowFormat.CSV, settings.escapesFormulas());
        try {
            readAll(info, row -> count(row, text.write(row)));
        } catch (SourceException | IOException | StoppedException | RuntimeException | OutOfMemoryError e) {
            try {
                text.abandon();
            } catch (IOException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
        text.finish();
        return new Result(
                rows,
                expiredRows,
                text.base64Cells(),
                text.escapedCells(),
                largestRowBytes,
                longRecords,
                unbuildableRows);
    }

    /** Parquet declares column types before the first row, so finding the columns that hold only text takes a pass of its own. */
    private ParquetOutput.TextColumns textColumns(BulkLoadInfo info)
            throws SourceException, IOException, StoppedException {
        FileSetRowReader set = setRows(info);
        boolean[] isText = {true, true, true};
        for (int partition = 0;
                partition < info.partitionCount() && (isText[0] || isText[1] || isText[2]);
                partition++) {
            set.read(partition, row -> {
                isText[0] = isText[0] && Utf8.isValid(row.hashKey());
                isText[1] = isText[1] && Utf8.isValid(row.sortKey());
                isText[2] = isText[2] && Utf8.isValid(row.value());
            });
            listener.accept(new Progress(true, partition + 1, info.partitionCount(), 0));
        }
        return new ParquetOutput.TextColumns(isText[0], isText[1], isText[2]);
    }

    private void readAll(BulkLoadInfo info, FileSetRowReader.Sink sink)
            throws SourceException, IOException, StoppedException {
        FileSetRowReader set = setRows(info);
        for (int partition = 0; partition < info.partitionCount(); partition++) {
            int done = partition;
            expiredRows += set.read(partition, row -> {
                sink.add(row);
                if (rows % ROWS_BETWEEN_REPORTS == 0) {
                    listener.accept(new Progress(false, done, info.partitionCount(), rows));
                }
            });
            listener.accept(new Progress(false, done + 1, info.partitionCount(), rows));
        }
        if (!copies.source().readInfo().equals(info)) {
            throw SourceException.damaged(
                    copies.source().location().infoPath(), "changed during the export: run it again");
        }
    }

    private FileSetRowReader setRows(BulkLoadInfo info) {
        return new FileSetRowReader(copies, info, settings.includesExpired(), settings.nowWallMs(), stop);
    }

    private void count(ExportedRow row, long recordBytes) {
        rows++;
        long expiry = row.expireAtUnixSeconds().orElse(StoredValue.EXPIRY_EPOCH_UNIX_SECONDS)
                - StoredValue.EXPIRY_EPOCH_UNIX_SECONDS;
        if (row.storedBytes() > RowBytes.ROW_BYTES_MAX
                || row.hashKey().length + row.sortKey().length == 0
                || expiry == DeletionMark.EXPIRY
                || expiry > Integer.MAX_VALUE) {
            unbuildableRows++;
        } else if (recordBytes > RowBytes.ROW_BYTES_MAX) {
            longRecords++;
        } else {
            largestRowBytes = Math.max(largestRowBytes, row.storedBytes());
        }
    }
}
