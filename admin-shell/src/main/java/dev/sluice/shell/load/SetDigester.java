package dev.sluice.shell.load;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.rows.RowDigest;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.bulkload.sst.SstMerge;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.transfer.PartitionCopies;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.time.SystemClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Computes the digest of the rows of a set whose builder has recorded none. */
record SetDigester(Optional<Path> temporaryDirectory, RunConsole terminal) {
    /** One thread reads all rows, so a larger set would delay its load by minutes. */
    private static final long BYTES_MAX = 128L << 20;

    /** Empty for a large or unreadable set, and if a row expires: its TTL may be relative, so that a rerun would look like other content. */
    String digest(FileSetSource source, BulkLoadInfo info, long bytes)
            throws IOException, SourceException, StoppedException {
        if (bytes > BYTES_MAX || info.savedApp().isPresent() || info.valueVersion() != BulkLoadInfo.VALUE_VERSION) {
            return "";
        }
        try {
            Path parent = temporaryDirectory.orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
            Path directory = Files.createTempDirectory(Files.createDirectories(parent), "sluice-digest-");
            try (PartitionCopies copies =
                    new PartitionCopies(source, new LocalFileSystem(), directory, new SystemClock())) {
                RowDigest digest = new RowDigest(0);
                for (int i = 0; i < info.partitionCount(); i++) {
                    if (!addRows(copies.fetch(i, source.readManifest(info, i), terminal.stop()), digest)) {
                        return "";
                    }
                    copies.release(i);
                }
                return HexFormat.of().toHexDigits(digest.sum());
            } finally {
                new LocalFileSystem().deleteTree(directory);
            }
        } catch (IOException | SourceException e) {
            if (MountRetries.isTransient(e)) {
                // Without its digest, a corrected export could be refused.
                throw e;
            }
            terminal.warn("could not read the rows of the set to compare them with other exports: " + e.getMessage());
            return "";
        }
    }

    private boolean addRows(List<Path> files, RowDigest digest) throws IOException, StoppedException {
        try (SstMerge rows = new SstMerge(files, true)) {
            while (rows.next()) {
                terminal.stop().throwIfStopped();
                byte[] key = rows.key();
                byte[] value = rows.value();
                if (!StoredKey.isValid(key)
                        || !StoredValue.isValid(value)
                        || (StoredValue.expireTsSeconds(value) != StoredValue.NEVER && !Tombstone.matches(value))) {
                    return false;
                }
                digest.add(key, 0, key.length, value, 0, value.length);
            }
            return true;
        }
    }
}
