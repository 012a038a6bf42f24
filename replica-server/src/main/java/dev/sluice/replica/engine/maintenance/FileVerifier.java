package dev.sluice.replica.engine.maintenance;

import dev.sluice.bulkload.table.StoredEntityFilter;
import dev.sluice.bulkload.table.TableChecksums;
import dev.sluice.bulkload.table.UnsupportedTableLayoutException;
import dev.sluice.replica.disk.FileDescriptorBudget;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.engine.StoredFile;
import dev.sluice.replica.engine.db.Generation;
import dev.sluice.replica.engine.db.RocksDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the files of an open RocksDB against the checksums that were made when they were written. Bypasses the block cache.
 * The caller keeps the database open.
 */
public final class FileVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(FileVerifier.class);
    private static final String CURRENT = "CURRENT";
    private static final String TABLE_SUFFIX = ".sst";
    /** A MANIFEST consists of blocks of this size. Each holds records: masked CRC32C, length, type, payload. */
    private static final int BLOCK_BYTES = 32 << 10;

    private static final int HEADER_BYTES = 7;
    private static final int CRC_MASK = 0xa282ead8;
    private static final int CURRENT_BYTES_MAX = 64;

    private final Path directory;
    private final RocksDatabase database;

    public FileVerifier(Path directory, RocksDatabase database) {
        this.directory = directory;
        this.database = database;
    }

    /**
     * The SST files by number, then CURRENT, which stands for all metadata. Omits a hidden generation: its files are those of the staged
     * load, so their corruption neither affects the replica's rows nor is repaired by copying these.
     */
    List<StoredFile> list(Set<Long> publishedGenerations) {
        Set<String> published =
                publishedGenerations.stream().map(Generation::familyName).collect(Collectors.toSet());
        List<StoredFile> files = new ArrayList<>();
        for (LiveFileMetaData table : database.db().getLiveFilesMetaData()) {
            String family = new String(table.columnFamilyName(), StandardCharsets.UTF_8);
            if (Generation.isFamilyName(family) && !published.contains(family)) {
                continue;
            }
            Path path = resolve(table.fileName());
            long number = Long.parseLong(String.valueOf(path.getFileName()).replace(TABLE_SUFFIX, ""));
            files.add(new StoredFile(number, path, table.size()));
        }
        files.sort(Comparator.comparingLong(StoredFile::number));
        files.add(new StoredFile(Long.MAX_VALUE, directory.resolve(CURRENT), 0));
        return files;
    }

    /** See {@link EngineMaintenance#verify}. */
    void verify(Path file) {
        if (file.toString().endsWith(TABLE_SUFFIX)) {
            verifyTable(file);
        } else if (file.equals(directory.resolve(CURRENT))) {
            verifyMetadata();
        }
    }

    /** Compares the stored filter of a live file with its rows, without the database. Only a load without row checks can have accepted a wrong filter. */
    boolean hasWrongEntityFilter(Path file, Runnable pause) {
        try {
            if (!file.toString().endsWith(TABLE_SUFFIX)
                    || !directory.equals(file.getParent())
                    || !StoredEntityFilter.hidesRow(file, pause)) {
                return false;
            }
            LOG.error(
                    "{}: its entity filter lacks some of its rows, so reads may have missed them. The replica uses no filter until the next"
                            + " replace. Build the whole set again, and load it with bulk_load_verify = full",
                    file);
            return true;
        } catch (NoSuchFileException e) {
            return false; // a compaction has deleted it
        } catch (IOException | UnsupportedTableLayoutException e) {
            LOG.warn(
                    "{}: its checksums match, but its entity filter cannot be compared with its rows: {}",
                    file,
                    e.getMessage());
            return false;
        }
    }

    /** See {@link EngineFactory#verifyTable}. */
    public static void verifyUnattached(Path file) throws IOException {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.toString());
            TableChecksums.verify(reader, file.toString());
        } catch (RocksDBException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void verifyTable(Path file) {
        try (SstFileReader reader = new SstFileReader(database.uncachedFileOptions())) {
            reader.open(file.toString());
            TableChecksums.verify(reader, file.toString());
        } catch (RocksDBException e) {
            boolean isObsolete = directory.equals(file.getParent())
                    && database.db().getLiveFilesMetaData().stream()
                            .noneMatch(live -> resolve(live.fileName()).equals(file));
            if (isObsolete) {
                return;
            }
            // A flipped bit in a footer may also read as an unsupported format or an invalid argument.
            throw new EngineException(
                    FileDescriptorBudget.isExhaustion(e) ? EngineException.Kind.OTHER : EngineException.Kind.DAMAGE,
                    file + " fails verification: " + e.getMessage(),
                    e);
        }
    }

    /** Checks CURRENT, the records of the MANIFEST, and that every live file exists. */
    void verifyMetadata() {
        try {
            // RocksDB replaces files meanwhile. A file that it has deleted is not listed the second time.
            Optional<String> fault = findFault();
            while (fault.isPresent()) {
                Optional<String> again = findFault();
                if (again.equals(fault)) {
                    throw new EngineException(EngineException.Kind.DAMAGE, fault.get(), null);
                }
                fault = again;
            }
        } catch (IOException | RocksDBException e) {
            throw EngineException.of(directory, "its metadata cannot be verified", e);
        }
    }

    private Optional<String> findFault() throws IOException, RocksDBException {
        RocksDB.LiveFiles live = database.db().getLiveFiles(false);
        try {
            for (String name : live.files) {
                Path file = resolve(name);
                if (Files.size(file) == 0) {
                    return Optional.of(file + " is empty");
                }
                if (name.contains("MANIFEST-") && !isManifestIntact(file, live.manifestFileSize)) {
                    return Optional.of(file + " is truncated or has a record with a wrong checksum");
                }
            }
            return findFaultInCurrent();
        } catch (NoSuchFileException e) {
            return Optional.of(e.getFile() + " is missing");
        }
    }

    private Optional<String> findFaultInCurrent() throws IOException {
        Path current = directory.resolve(CURRENT);
        try (InputStream in = Files.newInputStream(current)) {
            String text = new String(in.readNBytes(CURRENT_BYTES_MAX), StandardCharsets.US_ASCII);
            return text.matches("MANIFEST-\\d+\n") && Files.exists(directory.resolve(text.strip()))
                    ? Optional.empty()
                    : Optional.of(current + " does not refer to an existing MANIFEST: '" + text.strip() + "'");
        }
    }

    private static boolean isManifestIntact(Path manifest, long bytes) throws IOException {
        try (InputStream in = Files.newInputStream(manifest)) {
            for (long left = bytes; left > 0; left -= BLOCK_BYTES) {
                int wanted = (int) Math.min(left, BLOCK_BYTES);
                byte[] block = in.readNBytes(wanted);
                if (block.length < wanted || !isBlockIntact(block)) {
                    return false;
                }
            }
            return true;
        }
    }

    private static boolean isBlockIntact(byte[] block) {
        ByteBuffer fields = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
        int at = 0;
        while (block.length - at >= HEADER_BYTES) {
            int length = Short.toUnsignedInt(fields.getShort(at + Integer.BYTES));
            if (length > block.length - at - HEADER_BYTES) {
                return false;
            }
            CRC32C crc = new CRC32C();
            crc.update(block, at + HEADER_BYTES - 1, length + 1);
            if (Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK != fields.getInt(at)) {
                return false;
            }
            at += HEADER_BYTES + length;
        }
        return true;
    }

    /** RocksDB's names begin with a slash. */
    private Path resolve(String name) {
        return directory.resolve(name.substring(name.lastIndexOf('/') + 1));
    }
}
