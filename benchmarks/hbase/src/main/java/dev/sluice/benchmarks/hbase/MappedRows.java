package dev.sluice.benchmarks.hbase;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.load.TsvInput;
import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Thread-safe random access to the first rows of a {@link TsvInput}. Its hash keys are 16 hex digits, and its sort keys are the row
 * numbers in 8 hex digits. HBase's row key is their concatenation.
 */
record MappedRows(MappedByteBuffer file, int count, int lineBytes) {
    private static final int HASH_KEY_BYTES = 16;
    private static final int SORT_KEY_BYTES = 8;
    private static final int VALUE_OFFSET = HASH_KEY_BYTES + SORT_KEY_BYTES + 2;

    static MappedRows of(TsvInput input) throws IOException {
        requireMappable(input.bytes());
        try (FileChannel channel = FileChannel.open(input.file())) {
            return new MappedRows(
                    channel.map(FileChannel.MapMode.READ_ONLY, 0, input.bytes()).load(),
                    (int) input.rows(),
                    input.lineBytes());
        }
    }

    static void requireMappable(long bytes) throws IOException {
        if (bytes > Integer.MAX_VALUE) {
            throw new IOException("the input has " + bytes + " bytes, but the HBase peer needs a --size below 2GiB");
        }
    }

    static int numberOf(byte[] rowKey) {
        return Integer.parseInt(new String(rowKey, HASH_KEY_BYTES, SORT_KEY_BYTES, US_ASCII), 16);
    }

    MappedRows limit(int bytes) {
        return new MappedRows(file, Math.min(count, bytes / lineBytes), lineBytes);
    }

    long bytes() {
        return (long) count * lineBytes;
    }

    /** Returns the first 32 bits of a row's hash key. */
    long keyPrefix(int row) {
        long prefix = 0;
        for (int digit = 0; digit < HASH_KEY_BYTES / 2; digit++) {
            prefix = (prefix << 4) | HexFormat.fromHexDigit(file.get(row * lineBytes + digit));
        }
        return prefix;
    }

    byte[] key(int row) {
        byte[] key = new byte[HASH_KEY_BYTES + SORT_KEY_BYTES];
        file.get(row * lineBytes, key, 0, HASH_KEY_BYTES);
        file.get(row * lineBytes + HASH_KEY_BYTES + 1, key, HASH_KEY_BYTES, SORT_KEY_BYTES);
        return key;
    }

    byte[] newValueBuffer() {
        return new byte[lineBytes - VALUE_OFFSET - 1];
    }

    /** Fills the buffer, and returns it. */
    byte[] value(int row, byte[] buffer) {
        file.get(row * lineBytes + VALUE_OFFSET, buffer);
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
