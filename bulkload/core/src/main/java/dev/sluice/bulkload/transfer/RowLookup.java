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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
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
    private final Set<byte[]> resolved = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<byte[]> live = Collections.newSetFromMap(new IdentityHashMap<>());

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

    /** Returns the very arrays of those stored keys that the partition has. */
    public Set<byte[]> find(Manifest manifest, List<byte[]> keys)
            throws SourceException, IOException, StoppedException {
        List<byte[]> sorted = new ArrayList<>(keys);
        sorted.sort(Arrays::compareUnsigned);
        // The last file that has a key decides.
        for (int i = manifest.files().size() - 1; i >= 0; i--) {
            SstFile file = manifest.files().get(i);
            byte[] first =
                    HexFormat.of().parseHex(file.facts().map(SstFacts::firstKey).orElse(""));
            byte[] last =
                    HexFormat.of().parseHex(file.facts().map(SstFacts::lastKey).orElse(""));
            // An empty last key is unknown.
            List<byte[]> wanted = new ArrayList<>(last.length == 0 ? sorted : upTo(last, sorted));
            wanted.removeIf(key -> resolved.contains(key) || Arrays.compareUnsigned(key, first) < 0);
            if (!wanted.isEmpty()) {
                try {
                    readBlocks(file, wanted);
                } catch (UnsupportedTableLayoutException e) {
                    readCopy(file, wanted);
                }
            }
        }
        return live;
    }

    private static List<byte[]> upTo(byte[] last, List<byte[]> sorted) {
        int end = -1
                - Collections.binarySearch(
                        sorted, last, (key, bound) -> Arrays.compareUnsigned(key, bound) <= 0 ? -1 : 1);
        return sorted.subList(0, end);
    }

    private void readBlocks(SstFile file, List<byte[]> keys)
            throws IOException, StoppedException, UnsupportedTableLayoutException {
        TableBlocks blocks = blocksOf(set.partition(partition), file);
        for (int next = 0; next < keys.size() && blocks.next(); ) {
            byte[] bound = blocks.upperBound();
            if (Arrays.compareUnsigned(keys.get(next), bound) <= 0) {
                stop.throwIfStopped();
                List<byte[]> ofBlock = upTo(bound, keys.subList(next, keys.size()));
                blocks.forRows(ofBlock, this::resolve);
                next += ofBlock.size();
            }
        }
    }

    private void readCopy(SstFile file, List<byte[]> keys) throws SourceException, IOException, StoppedException {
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
                    for (byte[] key : keys) {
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
        resolved.add(key);
        if (!StoredValue.hasExpired(
                Arrays.copyOfRange(array, offset, offset + Math.min(length, StoredValue.HEADER_BYTES)), expiryNow)) {
            live.add(key);
        }
    }
}
