package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFacts;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.sst.SstContent;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.table.TableBlocks;
import dev.sluice.bulkload.table.UnsupportedTableLayoutException;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.ExtractedLibraries;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.file.NativePath;
import dev.sluice.common.time.SystemClock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Finds out which of some keys have a live row in one partition of a set. It reads only indexes, and the blocks that may have the keys.
 * The files of other tools need RocksDB, which reads a local copy. Used once.
 */
public final class RowLookup {
    private final FileSetSource set;
    private final int partition;
    private final int expiryNow;
    private final Path temporaryDirectory;
    private final StopSignal stop;
    private final NavigableSet<byte[]> unresolved = new TreeSet<>(Arrays::compareUnsigned);
    private final NavigableSet<byte[]> live = new TreeSet<>(Arrays::compareUnsigned);

    /** Rows that have expired at {@code expiryNow} (seconds since 2016) count as absent. */
    public RowLookup(FileSetSource set, int partition, int expiryNow, Path temporaryDirectory, StopSignal stop) {
        this.set = set;
        this.partition = partition;
        this.expiryNow = expiryNow;
        this.temporaryDirectory = temporaryDirectory;
        this.stop = stop;
    }

    /** Opens a file in its store. */
    public static TableBlocks blocksOf(PartitionSource source, SstFile file)
            throws IOException, UnsupportedTableLayoutException {
        return new TableBlocks(
                (target, position) -> {
                    int length = target.remaining();
                    try (InputStream in = source.open(file, position, length)) {
                        target.put(in.readNBytes(length));
                    }
                    if (target.hasRemaining()) {
                        throw new BlockStoreException(
                                BlockStoreException.Kind.TRANSIENT,
                                source.filePath(file) + ": the transfer ended after " + (length - target.remaining())
                                        + " of " + length + " bytes");
                    }
                    return length;
                },
                file.size());
    }

    /** Returns those of the stored keys that the partition has. */
    public Set<byte[]> find(Manifest manifest, Collection<byte[]> keys)
            throws SourceException, IOException, StoppedException {
        unresolved.addAll(keys);
        // The last file that has a key decides.
        for (int i = manifest.files().size() - 1; i >= 0; i--) {
            SstFile file = manifest.files().get(i);
            if (!keysIn(file).isEmpty()) {
                try {
                    readBlocks(file);
                } catch (UnsupportedTableLayoutException e) {
                    readCopy(file);
                }
            }
        }
        return live;
    }

    private NavigableSet<byte[]> keysIn(SstFile file) {
        byte[] first =
                HexFormat.of().parseHex(file.facts().map(SstFacts::firstKey).orElse(""));
        byte[] last =
                HexFormat.of().parseHex(file.facts().map(SstFacts::lastKey).orElse(""));
        // An empty last key is unknown.
        return last.length > 0 && Arrays.compareUnsigned(first, last) <= 0
                ? unresolved.subSet(first, true, last, true)
                : unresolved.tailSet(first, true);
    }

    private void readBlocks(SstFile file) throws IOException, StoppedException, UnsupportedTableLayoutException {
        TableBlocks blocks = blocksOf(set.partition(partition), file);
        NavigableSet<byte[]> wanted = new TreeSet<>(keysIn(file));
        while (!wanted.isEmpty() && blocks.next()) {
            byte[] bound = blocks.upperBound();
            if (Arrays.compareUnsigned(wanted.first(), bound) <= 0) {
                stop.throwIfStopped();
                blocks.forRows(wanted.headSet(bound, true), this::resolve);
                wanted.headSet(bound, true).clear();
            }
        }
    }

    private void readCopy(SstFile file) throws SourceException, IOException, StoppedException {
        RocksDB.loadLibrary();
        ExtractedLibraries.deleteLoaded();
        try (PartitionCopies copies = new PartitionCopies(
                set, new LocalFileSystem(), Files.createDirectories(temporaryDirectory), new SystemClock())) {
            try (NativePath path = NativePath.of(copies.fetch(partition, new Manifest(List.of(file)), stop)
                            .get(0));
                    Options options = new Options();
                    ReadOptions uncached = new ReadOptions().setFillCache(false);
                    SstFileReader reader = new SstFileReader(options)) {
                reader.open(path.toString());
                try (SstFileReaderIterator rows = reader.newIterator(uncached)) {
                    for (byte[] key : List.copyOf(keysIn(file))) {
                        rows.seek(key);
                        rows.status();
                        if (rows.isValid() && Arrays.equals(rows.key(), key)) {
                            byte[] value = rows.value();
                            resolve(key, value, 0, value.length);
                        }
                    }
                }
            } catch (RocksDBException e) {
                throw SstContent.fault(set.partition(partition).filePath(file), e);
            } finally {
                copies.release(partition);
            }
        }
    }

    /** Tombstones and deletion marks have the form of expired rows. */
    private void resolve(byte[] key, byte[] array, int offset, int length) {
        unresolved.remove(key);
        if (!StoredValue.hasExpired(
                Arrays.copyOfRange(array, offset, offset + Math.min(length, StoredValue.HEADER_BYTES)), expiryNow)) {
            live.add(key);
        }
    }
}
