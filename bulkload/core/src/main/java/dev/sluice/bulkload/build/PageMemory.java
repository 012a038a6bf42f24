package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/** The memory budget for decoded Parquet pages. Its unreserved part keeps arrays for reuse, because fresh memory is slow. Thread-safe. */
@Internal
public final class PageMemory {
    private static final int SPARES_MAX = 64;
    private static final int SPARE_BYTES_MIN = 16 * 1024;

    private final long bytesMax;
    private final Deque<byte[]> spares = new ArrayDeque<>();
    private long reservedBytes;
    private long spareBytes;

    public PageMemory(long bytesMax) {
        this.bytesMax = Math.max(0, bytesMax);
    }

    /** The maximum length of the array that {@link #take} returns for a size. */
    public static long costOf(long size) {
        return size + size / 4;
    }

    /** Returns false if the budget does not have the bytes. */
    public synchronized boolean reserve(long bytes) {
        if (bytes > bytesMax - reservedBytes) {
            return false;
        }
        reservedBytes += bytes;
        return true;
    }

    public synchronized void release(long bytes) {
        reservedBytes -= bytes;
    }

    /** Returns an array whose cost has been reserved. */
    public byte[] take(int size) {
        synchronized (this) {
            for (Iterator<byte[]> all = spares.iterator(); all.hasNext(); ) {
                byte[] spare = all.next();
                if (spare.length >= size && spare.length <= costOf(size)) {
                    all.remove();
                    spareBytes -= spare.length;
                    return spare;
                }
            }
            while (!spares.isEmpty() && reservedBytes + spareBytes > bytesMax) {
                spareBytes -= spares.removeFirst().length;
            }
        }
        return new byte[size + size / 16];
    }

    public synchronized void dropSpares() {
        spares.clear();
        spareBytes = 0;
    }

    /** Offers an array for reuse, after its cost was released. */
    public synchronized void recycle(byte[] array) {
        if (array.length >= SPARE_BYTES_MIN) {
            spares.addLast(array);
            spareBytes += array.length;
            if (spares.size() > SPARES_MAX) {
                spareBytes -= spares.removeFirst().length;
            }
        }
    }
}
