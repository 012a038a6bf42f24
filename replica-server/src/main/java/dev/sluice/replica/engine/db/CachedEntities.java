package dev.sluice.replica.engine.db;

import dev.sluice.common.data.StoredKey;
import dev.sluice.replica.engine.db.Generation.Family;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Reads small entities from the memtables and the block cache, for threads that must not wait for the disk. It takes no
 * snapshot, which would need RocksDB's mutex.
 */
public final class CachedEntities {
    /** Larger entities take longer to read than to hand to another thread. */
    private static final int ROWS_MAX = 64;

    private static final int BYTES_MAX = 16 << 10;
    /** Deleted and overwritten rows before each live row. */
    private static final int SKIPPED_ROWS_MAX = 16;

    private static final byte[] ONLY_LENGTH = {};

    private final CacheMisses misses = new CacheMisses();

    /** See {@link dev.sluice.replica.engine.ReadableRows#getEntityFromMemory}. */
    public @Nullable SortedMap<byte[], byte[]> read(Family family, byte[] prefix) {
        if (!misses.isWorthTrying()) {
            return null;
        }
        SortedMap<byte[], byte[]> rows = tryRead(family, prefix);
        if (rows == null) {
            misses.onMiss();
        } else {
            misses.onHit();
        }
        return rows;
    }

    private static @Nullable SortedMap<byte[], byte[]> tryRead(Family family, byte[] prefix) {
        RocksDB db = family.database().db();
        long sequence = db.getLatestSequenceNumber();
        try (Slice end = new Slice(StoredKey.after(prefix));
                ReadOptions options = new ReadOptions()
                        .setReadTier(ReadTier.BLOCK_CACHE_TIER)
                        .setIterateUpperBound(end)
                        .setMaxSkippableInternalKeys(SKIPPED_ROWS_MAX)
                        // The last reader of a compacted file would otherwise delete it on this thread.
                        .setBackgroundPurgeOnIteratorCleanup(true);
                RocksIterator row = db.newIterator(family.handle(), options)) {
            // An iterator takes its files before its sequence number. It would miss an ingest in between, but see
            // the writes after that ingest.
            if (db.getLatestSequenceNumber() != sequence) {
                return null;
            }
            SortedMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
            long bytes = 0;
            for (row.seek(prefix); row.isValid(); row.next()) {
                byte[] key = row.key();
                bytes += (long) key.length + row.value(ONLY_LENGTH);
                if (rows.size() == ROWS_MAX || bytes > BYTES_MAX) {
                    return null;
                }
                rows.put(key, row.value());
            }
            row.status();
            return rows;
        } catch (RocksDBException e) {
            // A block is uncached or corrupt, or too many rows were skipped. The read from disk finds out which.
            return null;
        }
    }
}
