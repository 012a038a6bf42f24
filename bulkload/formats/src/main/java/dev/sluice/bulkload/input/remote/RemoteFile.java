package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A file of a store, divided into chunks that each take one request. The first and last chunks of a large file are short, because they are
 * read to detect its format. The checksum of each downloaded chunk is kept. Thread-safe.
 */
final class RemoteFile {
    static final int CHUNK_BYTES = 2 << 20;

    private static final int EDGE_BYTES = 320 << 10;
    private static final int BUFFER_BYTES = 32 << 10;

    final RemotePath path;
    final long size;
    final int lastChunk;

    private final StoreSnapshot snapshot;
    private final long[] crcs;
    private final BitSet hasCrcs = new BitSet();

    /** Receives the bytes at an offset in a chunk. */
    interface Sink {
        void write(int offset, byte[] bytes, int length) throws IOException;
    }

    RemoteFile(StoreSnapshot snapshot, RemotePath path, long size) {
        this.snapshot = snapshot;
        this.path = path;
        this.size = size;
        this.lastChunk = size <= CHUNK_BYTES ? 0 : Math.toIntExact(2 + (size - 2 * EDGE_BYTES - 1) / CHUNK_BYTES);
        this.crcs = new long[lastChunk + 1];
    }

    int chunkAt(long position) {
        return lastChunk == 0 || position >= start(lastChunk)
                ? lastChunk
                : (int) ((position + CHUNK_BYTES - EDGE_BYTES) / CHUNK_BYTES);
    }

    long start(int chunk) {
        return chunk == 0 ? 0 : Math.min(size - EDGE_BYTES, EDGE_BYTES + (chunk - 1L) * CHUNK_BYTES);
    }

    int length(int chunk) {
        return (int) ((chunk == lastChunk ? size : start(chunk + 1)) - start(chunk));
    }

    /** Resumes after transient failures, which include a response that ends early. */
    void download(int chunk, Sink sink) throws IOException {
        Transfer transfer = new Transfer(chunk, sink);
        long found = snapshot.call(transfer::resume);
        synchronized (this) {
            if (hasCrcs.get(chunk) && crcs[chunk] != found) {
                throw StoreSnapshot.changed(path);
            }
            crcs[chunk] = found;
            hasCrcs.set(chunk);
        }
    }

    synchronized boolean hasChecksum(int chunk) {
        return hasCrcs.get(chunk);
    }

    synchronized ContentChecksum checksum() {
        if (hasCrcs.cardinality() < crcs.length) {
            throw new IllegalStateException(path + ": was not downloaded completely");
        }
        ContentChecksum all = ContentChecksum.EMPTY;
        for (int i = 0; i <= lastChunk; i++) {
            all = all.followedBy(new ContentChecksum(length(i), (int) (crcs[i] >>> Integer.SIZE), (int) crcs[i]));
        }
        return all;
    }

    private final class Transfer {
        private final int chunk;
        private final Sink sink;
        private final CRC32 crc32 = new CRC32();
        private final CRC32C crc32c = new CRC32C();
        private int done;

        Transfer(int chunk, Sink sink) {
            this.chunk = chunk;
            this.sink = sink;
        }

        long resume() throws IOException {
            int length = length(chunk);
            byte[] buffer = new byte[Math.min(BUFFER_BYTES, length + 1)];
            // The extra byte reveals a file that is longer than its listing says, as in HDFS while it is written.
            int wanted = length - done + (chunk == lastChunk ? 1 : 0);
            try (InputStream in = snapshot.store().open(path.inStore(), start(chunk) + done, wanted)) {
                for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                    if (done + count > length) {
                        throw StoreSnapshot.changed(path);
                    }
                    sink.write(done, buffer, count);
                    crc32.update(buffer, 0, count);
                    crc32c.update(buffer, 0, count);
                    done += count;
                }
            }
            if (done < length) {
                throw snapshot.store().size(path.inStore()) == size
                        ? new BlockStoreException(
                                BlockStoreException.Kind.TRANSIENT,
                                path + ": the response ended at byte " + (start(chunk) + done) + " of " + size)
                        : StoreSnapshot.changed(path);
            }
            return crc32.getValue() << Integer.SIZE | crc32c.getValue();
        }
    }
}
