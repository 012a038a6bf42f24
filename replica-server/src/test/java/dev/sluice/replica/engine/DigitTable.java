package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;

/** A table of one-digit columns. A field takes about one byte, so every overhead of the file format shows. */
record DigitTable(int columns, Names names, boolean hasTextKeys) {
    private static final int ROWS = 1_500_000;

    enum Names {
        SHORT,
        RANDOM,
        LONG
    }

    List<Path> write(Path directory) throws IOException {
        Random random = new Random(1);
        List<byte[]> fields = sorted(columns, number -> name(number, random));
        List<byte[]> hashKeys = sorted(
                ROWS / columns,
                number -> hasTextKeys
                        ? new UUID(random.nextLong(), random.nextLong()).toString()
                        : Integer.toString(1_000_000 + 8 * number));
        try (SstWriter writer = new SstWriter(number -> directory.resolve(number + ".sst"), SstOptions.DEFAULTS)) {
            for (byte[] hashKey : hashKeys) {
                for (byte[] field : fields) {
                    int digit = random.nextInt(3) == 0 ? random.nextInt(10) : 0;
                    writer.add(StoredKey.of(hashKey, field), StoredValue.of(0, 0, new byte[] {(byte) ('0' + digit)}));
                }
            }
            return writer.finish();
        }
    }

    private String name(int number, Random random) {
        String word = Long.toString(random.nextLong(1L << 25, 1L << 45), 36);
        return switch (names) {
            case SHORT -> "c" + number;
            case RANDOM -> "digit_" + word;
            case LONG -> word + "_" + Long.toString(random.nextLong() >>> 1, 36) + "_last_30_days";
        };
    }

    private static List<byte[]> sorted(int count, IntFunction<String> text) {
        TreeSet<String> texts = new TreeSet<>();
        while (texts.size() < count) {
            texts.add(text.apply(texts.size()));
        }
        return texts.stream().map(each -> each.getBytes(UTF_8)).toList();
    }
}
