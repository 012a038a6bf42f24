package dev.sluice.benchmarks.data;

import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.build.RowSource;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The benchmark's rows: hash keys {@code user<n>}, each with a fixed number of sort keys, and random values. */
final class DataSet {
    /** Also the maximum length of a scan. */
    static final int ROWS_PER_HASH_KEY = 100;

    private static final int VALUES = 256;
    private static final int VERSIONS = 4;

    private final long rows;
    private final byte[][] values = new byte[VALUES][];

    DataSet(long rows, int valueBytes, long seed) {
        this.rows = rows;
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < VALUES; i++) {
            values[i] = new byte[valueBytes];
            random.nextBytes(values[i]);
        }
    }

    long rows() {
        return rows;
    }

    static byte[] hashKey(long row) {
        return digits("user", row / ROWS_PER_HASH_KEY, 9);
    }

    static byte[] sortKey(long row) {
        return digits("f", row % ROWS_PER_HASH_KEY, 2);
    }

    /** Each row has only a few versions, so that a read can be verified without tracking concurrent writes. */
    byte[] value(long row, long draw) {
        return values[Math.floorMod(row * VERSIONS + Math.floorMod(draw, VERSIONS), VALUES)];
    }

    boolean isValueOf(long row, byte[] found) {
        for (int version = 0; version < VERSIONS; version++) {
            if (Arrays.equals(found, value(row, version))) {
                return true;
            }
        }
        return false;
    }

    /** Returns all rows as input for a file set build. */
    RowSource source() {
        return new RowSource() {
            private long next;

            @Override
            public @Nullable Row next() {
                if (next == rows) {
                    return null;
                }
                long row = next++;
                return new Row(hashKey(row), sortKey(row), value(row, row * VERSIONS / VALUES), 0);
            }

            @Override
            public long line() {
                return next;
            }
        };
    }

    private static byte[] digits(String prefix, long number, int digits) {
        byte[] text = new byte[prefix.length() + digits];
        byte[] head = prefix.getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(head, 0, text, 0, head.length);
        long left = number;
        for (int i = text.length - 1; i >= head.length; i--) {
            text[i] = (byte) ('0' + left % 10);
            left /= 10;
        }
        return text;
    }
}
