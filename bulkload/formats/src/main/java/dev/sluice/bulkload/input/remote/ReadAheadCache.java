package dev.sluice.bulkload.input.remote;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Combines small reads into larger requests. Parquet reads page headers and pages of many columns in turn, each column from front to back.
 * The requests shrink while chunks are evicted mostly unread, which happens if the columns are too many for the cache. Thread-safe.
 */
final class ReadAheadCache {
    private static final int BYTES_MAX = 16 << 20;
    private static final int AHEAD_BYTES_MIN = 16 << 10;
    private static final int AHEAD_BYTES_MAX = 1 << 20;

    /** The least recently used chunk comes first. */
    private final Deque<Chunk> chunks = new ArrayDeque<>();

    private long bytes;
    private int aheadBytes = AHEAD_BYTES_MAX;

    private static final class Chunk {
        final StoreChannel file;
        final long start;
        final byte[] content;
        long bytesServed;

        Chunk(StoreChannel file, long start, byte[] content) {
            this.file = file;
            this.start = start;
            this.content = content;
        }
    }

    /** Reads at least one byte, if the target has space, from a position before the end of the file. */
    int read(StoreChannel file, long from, ByteBuffer target) throws IOException {
        Chunk chunk = find(file, from);
        if (chunk == null) {
            chunk = new Chunk(file, from, file.fetch(from, lengthToFetch(file, from, target.remaining())));
            add(chunk);
        }
        int offset = (int) (from - chunk.start);
        int count = Math.min(target.remaining(), chunk.content.length - offset);
        target.put(chunk.content, offset, count);
        synchronized (this) {
            chunk.bytesServed += count;
        }
        return count;
    }

    synchronized void remove(StoreChannel file) {
        chunks.removeIf(chunk -> chunk.file == file);
        bytes = chunks.stream().mapToLong(chunk -> chunk.content.length).sum();
    }

    private synchronized @Nullable Chunk find(StoreChannel file, long from) {
        for (Iterator<Chunk> newestFirst = chunks.descendingIterator(); newestFirst.hasNext(); ) {
            Chunk chunk = newestFirst.next();
            if (chunk.file == file && chunk.start <= from && from < chunk.start + chunk.content.length) {
                newestFirst.remove();
                chunks.addLast(chunk);
                return chunk;
            }
        }
        return null;
    }

    private synchronized int lengthToFetch(StoreChannel file, long from, int wanted) {
        long end = Math.min(file.size(), from + Math.min(AHEAD_BYTES_MAX, Math.max(wanted, aheadBytes)));
        for (Chunk chunk : chunks) {
            if (chunk.file == file && chunk.start > from) {
                end = Math.min(end, chunk.start);
            }
        }
        return (int) (end - from);
    }

    private synchronized void add(Chunk chunk) {
        chunks.addLast(chunk);
        bytes += chunk.content.length;
        while (bytes > BYTES_MAX) {
            Chunk evicted = chunks.removeFirst();
            bytes -= evicted.content.length;
            aheadBytes = evicted.bytesServed < evicted.content.length / 2
                    ? Math.max(AHEAD_BYTES_MIN, Math.min(aheadBytes, evicted.content.length / 2))
                    : Math.min(AHEAD_BYTES_MAX, aheadBytes + evicted.content.length / 256);
        }
    }
}
