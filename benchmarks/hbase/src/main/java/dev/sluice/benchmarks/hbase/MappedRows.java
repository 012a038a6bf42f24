package dev.sluice.benchmarks.hbase;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.load.TsvInput;
import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Thread-safe random access to the first rows of a {@link TsvInput}. Its hash keys are 16 hex digits, and its sort keys are the row
 * numbers in 8 hex digits. HBase's row key is their concatenation.
 */
record MappedRows(List<MappedByteBuffer> segments, int count, int lineBytes) {
    /** One mapping holds less than 2 GiB. */
    private static final int ROWS_PER_SEGMENT = 1 << 20;

    private static final int HASH_KEY_BYTES = 16;
    private static final int SORT_KEY_BYTES = 8;
    private static final int VALUE_OFFSET = HASH_KEY_BYTES + SORT_KEY_BYTES + 2;

    static MappedRows of(TsvInput input) throws IOException {
        long segmentBytes = (long) ROWS_PER_SEGMENT * input.lineBytes();
        List<MappedByteBuffer> segments = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(input.file())) {
            for (long from = 0; from < input.bytes(); from += segmentBytes) {
                long length = Math.min(segmentBytes, input.bytes() - from);
                segments.add(channel.map(FileChannel.MapMode.READ_ONLY, from, length));
            }
        }
        return new MappedRows(segments, Math.toIntExact(input.rows()), input.lineBytes());
    }

    /** Reads the whole input into memory. */
    void cache() {
        segments.forEach(MappedByteBuffer::load);
    }

    private MappedByteBuffer segmentOf(int row) {
        return segments.get(row / ROWS_PER_SEGMENT);
    }

    private int offsetOf(int row) {
        return (row % ROWS_PER_SEGMENT) * lineBytes;
    }

    static int numberOf(byte[] rowKey) {
        return Integer.parseInt(new String(rowKey, HASH_KEY_BYTES, SORT_KEY_BYTES, US_ASCII), 16);
    }

    MappedRows limit(int bytes) {
        return new MappedRows(segments, Math.min(count, bytes / lineBytes), lineBytes);
    }

    long bytes() {
        return (long) count * lineBytes;
    }

    /** Returns the first 32 bits of a row's hash key. */
    long keyPrefix(int row) {
        long prefix = 0;
        for (int digit = 0; digit < HASH_KEY_BYTES / 2; digit++) {
            prefix = (prefix << 4) | HexFormat.fromHexDigit(segmentOf(row).get(offsetOf(row) + digit));
        }
        return prefix;
    }

    byte[] key(int row) {
        byte[] key = new byte[HASH_KEY_BYTES + SORT_KEY_BYTES];
        segmentOf(row).get(offsetOf(row), key, 0, HASH_KEY_BYTES);
        segmentOf(row).get(offsetOf(row) + HASH_KEY_BYTES + 1, key, HASH_KEY_BYTES, SORT_KEY_BYTES);
        return key;
    }

    byte[] newValueBuffer() {
        return new byte[lineBytes - VALUE_OFFSET - 1];
    }

    /** Fills the buffer, and returns it. */
    byte[] value(int row, byte[] buffer) {
        segmentOf(row).get(offsetOf(row) + VALUE_OFFSET, buffer);
        return buffer;
    }

    /** Returns the row numbers in key order. */
    int[] sorted() {
        long[] packed = new long[count];
        Arrays.parallelSetAll(packed, row -> (keyPrefix(row) << 31) | row);
        Arrays.parallelSort(packed);
        int[] order = new int[count];
        for (int i = 0; i < count; i++) {
            // An insertion sort orders the few rows with equal prefixes.
            int row = (int) packed[i] & Integer.MAX_VALUE;
            int at = i;
            while (at > 0
                    && packed[at - 1] >> 31 == packed[i] >> 31
                    && Arrays.compare(key(order[at - 1]), key(row)) > 0) {
                order[at] = order[at - 1];
                at--;
            }
            order[at] = row;
        }
        return order;
    }
}
