package dev.sluice.bulkload.write;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.rows.FieldRun;
import dev.sluice.bulkload.sst.FieldAppender;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.verify.Md5;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Writes the files of one partition. */
@Internal
public final class PartitionWriter {
    private static final int ROWS_BETWEEN_REPORTS = 1024;

    private final FileSetUploader set;
    private final String buildName;
    private final SstOptions sst;
    private final Path directory;
    private final BuildProgressTracker meter;
    private final FileHandling handling;
    private final @Nullable BackgroundUploads uploads;

    /** Creates a writer. The build name is part of each file name, so that the files of different builds never collide. */
    public PartitionWriter(
            FileSetUploader set, String buildName, SstOptions sst, Path directory, BuildProgressTracker meter) {
        this(set, buildName, sst, directory, meter, FileHandling.DEFAULTS, null);
    }

    PartitionWriter(
            FileSetUploader set,
            String buildName,
            SstOptions sst,
            Path directory,
            BuildProgressTracker meter,
            FileHandling handling,
            @Nullable BackgroundUploads uploads) {
        this.uploads = uploads;
        this.handling = handling;
        this.set = set;
        this.buildName = buildName;
        this.sst = sst;
        this.directory = directory;
        this.meter = meter;
    }

    /** The result of writing one partition. */
    record Written(Manifest manifest, long rows, long duplicates, long rowBytes) {}

    /** @param helpers idle threads, if there are any */
    Written write(int partitionIndex, RowSlices rows, @Nullable Executor helpers, StopSignal stop)
            throws IOException, StoppedException {
        return write(partitionIndex, rows, helpers, stop, 0);
    }

    /** @param reportedBefore how many input rows the progress already includes */
    Written write(int partitionIndex, RowSlices rows, @Nullable Executor helpers, StopSignal stop, long reportedBefore)
            throws IOException, StoppedException {
        long reported = reportedBefore;
        try (Target target = new Target(partitionIndex, helpers)) {
            while (target.addSome(rows)) {
                stop.throwIfStopped();
                long done = Math.max(reported, rows.inputRows(target.rows()));
                meter.onRowsWritten(done - reported);
                reported = done;
            }
            long deletes = target.deletes;
            Manifest manifest = target.finish()
                    .withDeletes(target.rows() - deletes, deletes)
                    .withTable(rows.table());
            meter.onRowsWritten(rows.inputRows(target.rows()) - reported);
            return new Written(manifest, target.rows() - deletes, rows.duplicates(), target.rowBytes);
        }
    }

    /** Begins a partition. */
    public Target open(int partitionIndex) {
        return new Target(partitionIndex, null);
    }

    private SstFileName name(int number) {
        return new SstFileName(buildName + "-" + String.format(Locale.ROOT, "%05d", number + 1) + ".sst");
    }

    /** Accepts the rows of one partition in key order, and uploads each file as soon as it is complete. */
    public final class Target implements AutoCloseable {
        private final int partitionIndex;
        private final SstWriter writer;
        private final List<SstFile> files = new ArrayList<>();
        private final MessageDigest md5 = Md5.newDigest();
        private final CRC32C crc = new CRC32C();
        private long rows;
        private long deletes;
        private long rowBytes;

        private Target(int partitionIndex, @Nullable Executor helpers) {
            this.partitionIndex = partitionIndex;
            Path local = directory.resolve("partition-" + partitionIndex);
            this.writer = new SstWriter(
                    n -> local.resolve(name(n).value()),
                    sst,
                    bytes -> {
                        crc.update(bytes.duplicate());
                        if (handling.hasMd5()) {
                            md5.update(bytes);
                        }
                    },
                    helpers,
                    handling.isSynced());
        }

        public void add(byte[] key, byte[] value) throws IOException {
            try {
                writer.add(key, value);
                putFinished();
            } catch (IOException e) {
                throw set.beforeCommit(e);
            }
            rows++;
        }

        /** Adds the cursor's next rows, and returns false at its end. */
        private boolean addSome(RowSlices from) throws IOException {
            for (int i = 0; i < ROWS_BETWEEN_REPORTS; i++) {
                if (!from.next()) {
                    return false;
                }
                add(from);
                FieldRun fields = from.followingFields();
                if (fields != null) {
                    rows += FieldAppender.append(writer, fields);
                    rowBytes += fields.appendedBytes;
                    deletes += fields.appendedNulls;
                }
            }
            return true;
        }

        private void add(RowSlices row) throws IOException {
            try {
                writer.add(row.bytes, row.keyOffset(), row.keyLength, row.bytes, row.valueOffset(), row.valueLength);
                putFinished();
            } catch (IOException e) {
                throw set.beforeCommit(e);
            }
            rows++;
            rowBytes += row.keyLength + row.valueLength;
            if (row.isTombstone()) {
                deletes++;
            }
        }

        public long rows() {
            return rows;
        }

        /** Finishes the last file and returns the partition's manifest. */
        public Manifest finish() throws IOException {
            try {
                writer.finish();
                putFinished();
                Manifest manifest = new Manifest(files);
                manifest.requireReadable(partitionIndex);
                return manifest;
            } catch (IOException e) {
                throw set.beforeCommit(e);
            }
        }

        @Override
        public void close() throws IOException {
            writer.close();
        }

        private void putFinished() throws IOException {
            if (files.size() < writer.finishedCount()) {
                int next = files.size();
                Path local = writer.finished(next);
                SstFile file = new SstFile(
                        name(next),
                        Files.size(local),
                        handling.hasMd5() ? HexFormat.of().formatHex(md5.digest()) : "",
                        Optional.of(writer.facts(next, (int) crc.getValue())),
                        !handling.hasMd5());
                crc.reset();
                Patience.Action upload = () -> {
                    set.put(partitionIndex, local, file, handling.isSynced());
                    handling.onStored().accept(file, partitionIndex);
                    meter.onFileWritten(file.size());
                };
                if (uploads == null) {
                    upload.run();
                } else {
                    uploads.start(upload);
                }
                files.add(file);
                if (files.size() > Manifest.FILES_MAX) {
                    new Manifest(files).requireReadable(partitionIndex);
                }
            }
        }
    }
}
