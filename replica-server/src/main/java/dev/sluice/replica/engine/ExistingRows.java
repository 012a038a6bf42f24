package dev.sluice.replica.engine;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DirectSlice;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/**
 * Looks up keys in a snapshot of a generation, and tells a deleted key from one that was never written. Must be opened, used and
 * closed by one thread.
 *
 * <p>RocksJava has no read that returns a tombstone. An iterator does count the tombstones that it skips, in the thread's perf
 * context, so a seek that is bounded to one key reveals that key's tombstone.
 */
final class ExistingRows implements AutoCloseable {
    private static final int INITIAL_KEY_BYTES = 256;

    private final RocksDB db;
    private final ColumnFamilyHandle family;
    private final PerfLevel perfLevelBefore;
    private final PerfContext counters;
    private final Snapshot snapshot;
    private BoundedIterator rows;

    /**
     * What a generation holds for a key.
     *
     * @param value null if the key is deleted
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Entry(byte @Nullable [] value) {}

    ExistingRows(RocksDB db, ColumnFamilyHandle family) {
        this.db = db;
        this.family = family;
        perfLevelBefore = db.getPerfLevel();
        db.setPerfLevel(PerfLevel.ENABLE_COUNT);
        counters = db.getPerfContext();
        snapshot = db.getSnapshot();
        rows = new BoundedIterator(INITIAL_KEY_BYTES);
    }

    /** Null if the key was never written. Fastest when keys are looked up in ascending order. */
    @Nullable
    Entry find(byte[] key) throws RocksDBException {
        return findAny(key, key);
    }

    /** The first row between the keys, both included, or else a tombstone there; null if there is neither. */
    @Nullable
    Entry findAny(byte[] first, byte[] last) throws RocksDBException {
        if (last.length >= rows.boundBytes.capacity()) {
            rows.close();
            rows = new BoundedIterator(2 * last.length);
        }
        long tombstonesBefore = counters.getInternalDeleteSkippedCount();
        // The bound is exclusive: the smallest key after the last one.
        rows.boundBytes.clear().put(last).put((byte) 0);
        rows.bound.setLength(last.length + 1);
        rows.iterator.seek(first);
        if (rows.iterator.isValid()) {
            return new Entry(rows.iterator.value());
        }
        rows.iterator.status();
        return counters.getInternalDeleteSkippedCount() > tombstonesBefore ? new Entry(null) : null;
    }

    @Override
    public void close() {
        rows.close();
        db.releaseSnapshot(snapshot);
        db.setPerfLevel(perfLevelBefore);
    }

    /** An iterator whose upper bound is rewritten in place before each seek. */
    private final class BoundedIterator {
        private final ByteBuffer boundBytes;
        private final DirectSlice bound;
        private final ReadOptions options;
        private final RocksIterator iterator;

        BoundedIterator(int boundCapacity) {
            boundBytes = ByteBuffer.allocateDirect(boundCapacity);
            bound = new DirectSlice(boundBytes, 0);
            options =
                    new ReadOptions().setFillCache(false).setSnapshot(snapshot).setIterateUpperBound(bound);
            iterator = db.newIterator(family, options);
        }

        void close() {
            iterator.close();
            options.close();
            bound.close();
        }
    }
}
