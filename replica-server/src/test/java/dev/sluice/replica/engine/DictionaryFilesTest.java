package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an engine whose loaded files have a compression dictionary. */
final class DictionaryFilesTest {
    private static final int ROWS = 60_000;
    private List<String> fields = Stream.of(
                    "average_basket_value_", "customer_segment_", "has_opened_campaign_", "orders_in_last_days_")
            .flatMap(name -> IntStream.range(0, 5).mapToObj(number -> name + number))
            .toList();

    /** The blocks of one table exceed its cache. */
    private final RocksEngineFactory factory =
            new RocksEngineFactory(new EngineOptions(1 << 20, 1 << 20, 1 << 20, 2, 0));

    private final int[] numbers = new Random(1).ints(ROWS, 0, 1000).toArray();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        factory.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyFilesWithADictionaryNeedSpaceToGrowInACompaction(boolean hasManyDistinctNames) throws IOException {
        if (hasManyDistinctNames) {
            fields = new Random(1)
                    .longs(200)
                    .mapToObj(Long::toHexString)
                    .sorted()
                    .toList();
        }
        try (Engine plain = load("plain", false);
                Engine engine = load("dictionary", true)) {
            assertThat(plain.compaction().compactionBytes(true)).isEqualTo(largestFileBytes(plain));

            long estimate = engine.compaction().compactionBytes(true);
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);

            assertThat(estimate).isGreaterThanOrEqualTo(largestFileBytes(engine));
            assertThat(engine.compaction().compactionBytes(true)).isEqualTo(largestFileBytes(engine));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEvictedDictionaryHidesNoRow(boolean isCompacted) throws IOException {
        try (Engine other = load("plain", false);
                Engine engine = load("dictionary", true);
                EngineSnapshot snapshot = engine.reader().snapshot()) {
            if (isCompacted) {
                engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            }
            assertThat(engine.reader().get(key(0))).isEqualTo(value(0));
            // Two reads give a block the same priority in the cache as a dictionary.
            IntStream.range(0, ROWS / 10).forEach(row -> other.reader().get(key(10 * row)));

            assertThat(engine.reader().getFromMemory(key(0))).isSameAs(ReadableRows.NOT_IN_MEMORY);
            List<Integer> rows = IntStream.range(0, 100).mapToObj(i -> 500 * i).toList();
            List<byte @Nullable []> found = new ArrayList<>();
            snapshot.getAll(rows.stream().map(this::key).toList(), found::add);
            assertThat(found)
                    .containsExactlyElementsOf(rows.stream().map(this::value).toList());
        }
    }

    /** RocksDB charges the buffer of samples to the block cache. Its limit is also at most a file's target size of 64 MiB. */
    @ParameterizedTest
    @CsvSource({"1, 2, 1", "48, 3, 8", "512, 3, 64", "512, 16, 16", "65536, 16, 64"})
    void theSamplesOfAllCompactionsTakeAtMostHalfTheCache(long cacheMib, int threads, long bufferMib)
            throws IOException {
        try (RocksEngineFactory sized =
                new RocksEngineFactory(new EngineOptions(cacheMib << 20, 1 << 20, 1 << 20, threads, 0))) {
            sized.open(directory, false).close();
        }

        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.filter(file -> file.toString().contains("OPTIONS-"))
                            .max(Path::compareTo)
                            .orElseThrow())
                    .content()
                    .containsPattern("bottommost_compression_opts=.*max_dict_buffer_bytes=" + (bufferMib << 20) + ";");
        }
    }

    @Test
    void aCompactionSamplesTheSecondKindOfEntityToo() throws IOException {
        List<String> names =
                new Random(1).longs(200).mapToObj(Long::toHexString).sorted().toList();
        SstOptions options = new SstOptions(64 << 20, SstOptions.Compression.LZ4, false);
        try (RocksEngineFactory sized = new RocksEngineFactory(new EngineOptions(32 << 20, 1 << 20, 1 << 20, 2, 0));
                Engine engine = sized.open(directory.resolve("engine"), false);
                SstWriter writer = new SstWriter(number -> directory.resolve(number + ".sst"), options)) {
            for (int row = 0; row < 2 * ROWS; row++) {
                fields = row < ROWS ? names.subList(0, 100) : names.subList(100, 200);
                writer.add(key(row), value(row % ROWS));
            }
            engine.writer().publish(1, 1_800_000_000_000L, new Publish(1, LoadMode.REPLACE, 1, ""), writer.finish());

            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);

            // A row takes 6.7 bytes if the dictionary has only the names of the first kind.
            assertThat(largestFileBytes(engine) / (2.0 * ROWS))
                    .as("bytes per row")
                    .isLessThan(5);
        }
    }

    private Engine load(String name, boolean allowsDictionary) throws IOException {
        SstOptions options = new SstOptions(64 << 20, SstOptions.Compression.ZSTD, allowsDictionary);
        try (SstWriter writer = new SstWriter(number -> directory.resolve(name + number + ".sst"), options)) {
            for (int row = 0; row < ROWS; row++) {
                writer.add(key(row), value(row));
            }
            Engine engine = factory.open(directory.resolve(name), false);
            engine.writer().publish(1, 1_800_000_000_000L, new Publish(1, LoadMode.REPLACE, 1, ""), writer.finish());
            return engine;
        }
    }

    /** One file holds all rows. */
    private static long largestFileBytes(Engine engine) throws IOException {
        long largest = 0;
        for (StoredFile file : engine.maintenance().storedFiles()) {
            largest = Math.max(largest, Files.size(file.path()));
        }
        return largest;
    }

    private byte[] key(int row) {
        return StoredKey.of(
                Integer.toString(100_000 + row / fields.size()).getBytes(UTF_8),
                fields.get(row % fields.size()).getBytes(UTF_8));
    }

    private byte[] value(int row) {
        return StoredValue.of(0, 0, Integer.toString(numbers[row]).getBytes(UTF_8));
    }
}
