package dev.sluice.bulkload.table;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/** Generates varied rows and SST files for tests. */
final class Tables {
    static final int BLOCK_BYTES = 16 * 1024;

    private static final byte[] FEW_LETTERS = {0, 1, 127, -128, -1};

    private Tables() {}

    static NavigableMap<byte[], byte[]> noRows() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    /** Keys that are prefixes of each other, and values from empty to larger than a block, some of them compressible. */
    static NavigableMap<byte[], byte[]> rows(Random random) {
        NavigableMap<byte[], byte[]> rows = noRows();
        int valueBytes = 1 << random.nextInt(11);
        boolean isNoise = random.nextBoolean();
        for (int i = random.nextInt(1 << random.nextInt(14)); i >= 0; i--) {
            byte[] value = new byte[random.nextInt(random.nextInt(500) == 0 ? 200_000 : valueBytes)];
            Arrays.fill(value, (byte) i);
            if (isNoise) {
                random.nextBytes(value);
            }
            rows.put(key(random), value);
        }
        return rows;
    }

    static byte[] key(Random random) {
        byte[] key = new byte[random.nextInt(random.nextInt(1000) == 0 ? 70_000 : 12)];
        for (int i = 0; i < key.length; i++) {
            key[i] = FEW_LETTERS[random.nextInt(FEW_LETTERS.length)];
        }
        return key;
    }

    static Path write(Path file, Map<byte[], byte[]> rows, Codec codec, int blockBytes) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            TableWriter writer = new TableWriter(out, codec, blockBytes, null);
            for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
                writer.add(row.getKey(), row.getValue());
            }
            writer.finish();
        }
        return file;
    }
}
