package dev.sluice.common.data;

import dev.sluice.wire.Blob;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of byte strings, each of which may be absent, encoded without an object per entry. An entry is a varint, which is 0 if the
 * entry is absent and otherwise its length plus 1, followed by its bytes. Entries are stored in chunks, and no entry spans two chunks.
 */
public final class PackedEntries {
    private static final int CHUNK_BYTES = 16 << 10;
    private static final int VARINT_BYTES_MAX = 5;

    private PackedEntries() {}

    /** Appends entries. Not thread-safe. */
    public static final class Writer {
        private final LongConsumer reserve;
        private final List<Blob> chunks = new ArrayList<>();
        private byte[] open = new byte[256];
        private int length;

        /** @param reserve is told the size of each chunk before the chunk is kept, and may throw to stop the writer */
        public Writer(LongConsumer reserve) {
            this.reserve = reserve;
        }

        public void addAbsent() {
            makeSpace(1);
            open[length++] = 0;
        }

        public void add(byte[] bytes) {
            add(bytes, 0, bytes.length);
        }

        /** Adds the bytes from {@code from}, inclusive, to {@code to}, exclusive. */
        public void add(byte[] bytes, int from, int to) {
            int size = to - from;
            makeSpace(VARINT_BYTES_MAX + size);
            int rest = size + 1;
            for (; rest >= 0x80; rest >>>= 7) {
                open[length++] = (byte) (rest | 0x80);
            }
            open[length++] = (byte) rest;
            System.arraycopy(bytes, from, open, length, size);
            length += size;
        }

        /** Returns the chunks of all entries. */
        public List<Blob> finish() {
            endChunk();
            return chunks;
        }

        private void makeSpace(int bytes) {
            if (length + bytes <= open.length) {
                return;
            }
            if (length + bytes > CHUNK_BYTES) {
                endChunk();
            }
            if (length + bytes > open.length) {
                open = Arrays.copyOf(open, Math.max(length + bytes, Math.min(CHUNK_BYTES, 4 * open.length)));
            }
        }

        private void endChunk() {
            if (length > 0) {
                reserve.accept(length);
                chunks.add(Blob.of(Arrays.copyOf(open, length)));
                length = 0;
            }
        }
    }

    /** Reads entries in order. Not thread-safe. */
    public static final class Reader {
        private final Iterator<Blob> chunks;
        private byte[] chunk = {};
        private int at;

        public Reader(List<Blob> chunks) {
            this.chunks = chunks.iterator();
        }

        /** Returns a copy of the next entry, or null if it is absent. Throws {@link IllegalArgumentException} if there is no such entry. */
        public byte @Nullable [] next() {
            int length = skip();
            return length < 0 ? null : Arrays.copyOfRange(chunk, at - length, at);
        }

        /** Like {@link #next}, but returns only the entry's length, or -1 if it is absent. */
        public int skip() {
            if (at == chunk.length && chunks.hasNext()) {
                chunk = chunks.next().bytes();
                at = 0;
            }
            long number = 0;
            for (int shift = 0; ; shift += 7) {
                require(at < chunk.length && shift < 7 * VARINT_BYTES_MAX);
                byte group = chunk[at++];
                number |= (group & 0x7fL) << shift;
                if (group >= 0) {
                    break;
                }
            }
            if (number == 0) {
                return -1;
            }
            require(number - 1 <= chunk.length - at);
            at += (int) (number - 1);
            return (int) (number - 1);
        }

        private static void require(boolean isWellFormed) {
            if (!isWellFormed) {
                throw new IllegalArgumentException("the packed entries are truncated or malformed");
            }
        }
    }
}
