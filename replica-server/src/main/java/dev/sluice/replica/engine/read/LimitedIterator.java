package dev.sluice.replica.engine.read;

import dev.sluice.replica.engine.db.Generation.Family;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractSlice;
import org.rocksdb.DirectSlice;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * A RocksDB iterator that passes a limited number of hidden entries in each move, and whose upper bound is changed in place before each
 * seek. Without a bound, each range would pass all deleted rows that follow it. The first seek opens the iterator.
 */
final class LimitedIterator implements AutoCloseable {
    /** A longer bound gets its own iterator. */
    private static final int BOUND_BYTES = 1024;

    /** Direct buffers are expensive to allocate. There are only as many as iterators were open at one time. */
    private static final Queue<ByteBuffer> FREE_BOUNDS = new ConcurrentLinkedQueue<>();

    private final Family family;
    private final Snapshot snapshot;
    private final int skipsMax;
    private @Nullable Opened opened;

    private record Opened(
            RocksIterator iterator,
            ReadOptions options,
            AbstractSlice<?> bound,
            @Nullable ByteBuffer boundBytes) {}

    LimitedIterator(Family family, Snapshot snapshot, int skipsMax) {
        this.family = family;
        this.snapshot = snapshot;
        this.skipsMax = skipsMax;
    }

    /** The result is valid until the next seek. */
    RocksIterator seek(byte[] start, byte[] end) {
        Opened current = opened;
        if (current == null || current.boundBytes() == null || end.length > BOUND_BYTES) {
            close();
            current = open(end);
            opened = current;
        }
        ByteBuffer boundBytes = current.boundBytes();
        if (boundBytes != null) {
            boundBytes.put(0, end);
            ((DirectSlice) current.bound()).setLength(end.length);
        }
        current.iterator().seek(start);
        return current.iterator();
    }

    private Opened open(byte[] end) {
        ByteBuffer bytes = null;
        if (end.length <= BOUND_BYTES) {
            ByteBuffer free = FREE_BOUNDS.poll();
            bytes = free == null ? ByteBuffer.allocateDirect(BOUND_BYTES) : free;
        }
        AbstractSlice<?> bound = bytes == null ? new Slice(end) : new DirectSlice(bytes, 0);
        ReadOptions options = new ReadOptions()
                .setSnapshot(snapshot)
                .setIterateUpperBound(bound)
                .setMaxSkippableInternalKeys(skipsMax);
        return new Opened(family.db().newIterator(family.handle(), options), options, bound, bytes);
    }

    @Override
    public void close() {
        Opened current = opened;
        opened = null;
        if (current != null) {
            current.iterator().close();
            current.options().close();
            current.bound().close();
            if (current.boundBytes() != null) {
                FREE_BOUNDS.add(current.boundBytes());
            }
        }
    }
}
