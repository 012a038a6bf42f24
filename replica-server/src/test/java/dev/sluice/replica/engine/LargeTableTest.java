package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the bytes that reads take from files. The table has 20 columns, and neither its rows nor a filter of them fit in the cache. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class LargeTableTest {
    private static final Logger LOG = LoggerFactory.getLogger(LargeTableTest.class);

    /** With 500,000, the smallest cache is 1/32 of the built set. */
    private static final int ENTITIES = Integer.getInteger("sluice.entities", 50_000);

    private static final int READS = 300;
    private static final int PARQUET_BYTES_PER_ENTITY = 34;
    private static final List<String> SEGMENTS = List.of("new", "active", "dormant", "churned");
    private static final List<byte[]> FIELDS = Stream.of(
                    "average_basket_value_N", "customer_segment_N", "has_opened_campaign_N", "orders_last_N_days")
            .flatMap(name -> Stream.of("1", "2", "3", "4", "5")
                    .map(n -> name.replace("N", n).getBytes(UTF_8)))
            .toList();

    private final RocksEngineFactory factory =
            new RocksEngineFactory(new EngineOptions(1 << 20, 64 << 20, 32 << 20, 2, 0));

    /** The model: the number of the change that last wrote each entity. */
    private final int[] versions = new int[ENTITIES];

    @TempDir
    Path directory;

    private Engine engine;
    private int version;

    @BeforeEach
    void open() {
        engine = factory.open(directory.resolve("engine"), false);
    }

    @AfterEach
    void close() {
        engine.close();
        factory.close();
    }

    @Test
    void builtSetsAndWrittenRows() throws Exception {
        publish(LoadMode.REPLACE, build(1));
        assertSmall();
        assertCheapReads("built");

        publish(LoadMode.MERGE, build(5));
        for (int step : List.of(23, 29)) {
            version++;
            for (int entity = 0; entity < ENTITIES; entity += step) {
                engine.writer().apply(engine.status().appliedDecree() + 1, change(entity));
            }
            engine.maintenance().flush();
        }
        assertCheapReads("merged and written");

        engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
        assertCheapReads("compacted");
        assertSmall();
    }

    @Test
    void filesWithUnpartitionedFilters() throws Exception {
        publish(LoadMode.REPLACE, writeWithRocksDb(16 << 10));
        assertCheapReads("unpartitioned");
        assertThat(engine.compaction().findWaste()).isEmpty();

        publish(LoadMode.MERGE, writeWithRocksDb(16 << 10));
        assertCheapReads("unpartitioned, merged");

        engine.close();
        open();
        assertCheapReads("unpartitioned, reopened");
    }

    @Test
    void anIndexThatExceedsTheCacheIsRewritten() throws Exception {
        publish(LoadMode.REPLACE, writeWithRocksDb(1 << 10));
        assertThat(engine.compaction().findWaste().orElseThrow()).contains("do not fit in the block cache");

        engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);

        assertThat(engine.compaction().findWaste()).isEmpty();
        assertCheapReads("rewritten");
    }

    private void assertSmall() {
        long bytes = engine.maintenance().storedFiles().stream()
                        .mapToLong(StoredFile::bytes)
                        .sum()
                / ENTITIES;
        LOG.info("{} stored bytes per entity", bytes);
        assertThat(bytes).isLessThanOrEqualTo(3 * PARQUET_BYTES_PER_ENTITY);
    }

    private void assertCheapReads(String state) throws IOException {
        try (EngineSnapshot snapshot = engine.reader().snapshot()) {
            assertCheap(state + ", one field", entity -> {
                RowChange row = rows(entity).get(entity % FIELDS.size());
                assertThat(engine.reader().get(row.key())).isEqualTo(row.value());
            });
            assertCheap(state + ", two fields", entity -> {
                List<RowChange> rows = rows(entity);
                List<byte[]> found = new ArrayList<>();
                snapshot.getAll(List.of(rows.get(0).key(), rows.get(19).key()), found::add);
                assertThat(found)
                        .containsExactly(rows.get(0).value(), rows.get(19).value());
            });
            assertCheap(
                    state + ", all fields",
                    entity -> assertThat(count(snapshot, id(entity, 0))).isEqualTo(FIELDS.size()));
            assertCheap(state + ", missing", entity -> {
                assertThat(engine.reader().get(StoredKey.of(id(entity, 1), FIELDS.get(3))))
                        .isNull();
                assertThat(count(snapshot, id(entity, 1))).isZero();
            });
        }
    }

    private static void assertCheap(String what, IntConsumer read) throws IOException {
        read.accept(0); // loads classes
        long before = bytesRead();
        new SplittableRandom(what.hashCode()).ints(READS, 0, ENTITIES).forEach(read);
        long bytes = (bytesRead() - before) / READS;
        LOG.info("{}: {} bytes per entity", what, bytes);
        assertThat(bytes).as(what).isBetween(1L, 32L << 10);
    }

    private static long bytesRead() throws IOException {
        return Long.parseLong(
                Files.readAllLines(Path.of("/proc/thread-self/io")).get(0).replace("rchar: ", ""));
    }

    private static int count(EngineSnapshot snapshot, byte[] hashKey) {
        byte[] prefix = StoredKey.of(hashKey, new byte[0]);
        int count = 0;
        try (EngineSnapshot.RangeCursor rows = snapshot.rangeCursor()) {
            for (boolean found = rows.seek(prefix, StoredKey.after(prefix)); found; found = rows.next()) {
                count++;
            }
        }
        return count;
    }

    private void publish(LoadMode mode, List<Path> files) {
        engine.writer()
                .publish(engine.status().appliedDecree() + 1, new Publish(version, mode, version, "digest"), files);
        engine.maintenance().flush();
    }

    private List<Path> build(int step) throws IOException {
        version++;
        try (SstWriter writer =
                new SstWriter(number -> directory.resolve(version + "-" + number + ".sst"), SstOptions.DEFAULTS)) {
            for (int entity = 0; entity < ENTITIES; entity += step) {
                for (RowChange row : change(entity)) {
                    writer.add(row.key(), Objects.requireNonNull(row.value()));
                }
            }
            return writer.finish();
        }
    }

    /** Writes the layout of Pegasus and of earlier releases. */
    private List<Path> writeWithRocksDb(int blockBytes) throws RocksDBException {
        Path file = directory.resolve(++version + ".sst");
        try (BloomFilter filter = new BloomFilter(11);
                EnvOptions environment = new EnvOptions();
                Options options = new Options()
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setTableFormatConfig(new BlockBasedTableConfig()
                                .setFormatVersion(5)
                                .setBlockSize(blockBytes)
                                .setFilterPolicy(filter));
                SstFileWriter writer = new SstFileWriter(environment, options)) {
            writer.open(file.toString());
            for (int entity = 0; entity < ENTITIES; entity++) {
                for (RowChange row : change(entity)) {
                    writer.put(row.key(), row.value());
                }
            }
            writer.finish();
        }
        return List.of(file);
    }

    private List<RowChange> change(int entity) {
        versions[entity] = version;
        return rows(entity);
    }

    private List<RowChange> rows(int entity) {
        SplittableRandom random = new SplittableRandom((long) versions[entity] * ENTITIES + entity);
        byte[] id = id(entity, 0);
        List<RowChange> rows = new ArrayList<>();
        for (byte[] field : FIELDS) {
            String value = switch (field[0]) {
                case 'a' -> random.nextInt(1000) + "." + random.nextInt(10) + random.nextInt(10);
                case 'c' -> SEGMENTS.get(random.nextInt(SEGMENTS.size()));
                case 'h' -> Boolean.toString(random.nextInt(9) == 0);
                default -> Integer.toString(random.nextInt(40));
            };
            rows.add(new RowChange(
                    StoredKey.of(id, field), StoredValue.of(StoredValue.NEVER, 0, value.getBytes(UTF_8))));
        }
        return rows;
    }

    /** A partition has one in several ids. Those with an offset are missing. */
    private static byte[] id(int entity, int offset) {
        return Integer.toString(10_000_000 + 8 * entity + offset).getBytes(UTF_8);
    }
}
