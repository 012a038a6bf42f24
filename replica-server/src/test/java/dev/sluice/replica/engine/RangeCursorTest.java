package dev.sluice.replica.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.EngineSnapshot.RangeCursor;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.testing.Effort;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A cursor that jumps over dead rows returns the live rows of a plain map, whatever other cursors have seen. */
@Tag("slow")
final class RangeCursorTest {
    private static final int KEYS = 8_000;
    private static final int TIMES = 4;

    @TempDir
    Path directory;

    private ValueFormat format = ValueFormat.V1;

    /** The model has the expiry of each key. */
    private record View(EngineSnapshot snapshot, NavigableMap<Integer, Integer> model) {}

    static LongStream seeds() {
        long first = Long.getLong("sluice.seeds.first", 0);
        return LongStream.range(first, first + Effort.seeds(3, 100));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noLiveRowIsHidden(long seed) {
        format = ValueFormat.valueOf("V" + Math.floorMod(seed, 3));
        SplittableRandom random = new SplittableRandom(seed);
        NavigableMap<Integer, Integer> model = new TreeMap<>();
        List<View> views = new ArrayList<>();
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory.resolve("engine"), seed % 2 == 1)) {
            apply(
                    engine,
                    IntStream.range(0, KEYS)
                            .mapToObj(i -> new RowChange(key(i), null))
                            .toList());
            for (int step = 1; step <= 150; step++) {
                int first = random.nextInt(KEYS);
                int expiry = random.nextInt(-2, TIMES);
                List<RowChange> rows = new ArrayList<>();
                for (int i = first, end = first + 1 + random.nextInt(random.nextBoolean() ? 2 : 500); i < end; i++) {
                    rows.add(expiry < 0 ? new RowChange(key(i), null) : row(i, expiry));
                    model.compute(i, (key, old) -> expiry < 0 ? null : expiry);
                }
                if (expiry >= 0 && random.nextInt(25) == 0) {
                    engine.writer()
                            .publish(
                                    engine.status().appliedDecree() + 1,
                                    new Publish(step, LoadMode.MERGE, step, ""),
                                    List.of(Ssts.write(directory.resolve(step + ".sst"), rows)));
                } else {
                    for (int versions = rows.size() < 3 ? 100 : 1; versions > 0; versions--) {
                        apply(engine, rows);
                    }
                }
                views.add(new View(engine.reader().snapshot(), new TreeMap<>(model)));
                for (int read = 0; read < 3; read++) {
                    View view = views.get(random.nextInt(views.size()));
                    int from = random.nextInt(KEYS / 2);
                    int to = from + random.nextInt(KEYS);
                    int now = random.nextInt(TIMES);
                    assertThat(read(view.snapshot(), from, to, now, random.nextBoolean()))
                            .as("step %d", step)
                            .isEqualTo(view.model().subMap(from, to).entrySet().stream()
                                    .filter(row -> row.getValue() == 0 || row.getValue() > now)
                                    .map(Map.Entry::getKey)
                                    .toList());
                }
                if (views.size() > 3) {
                    views.remove(random.nextInt(3)).snapshot().close();
                }
            }
        } finally {
            views.forEach(view -> view.snapshot().close());
        }
    }

    /** The second time is in 2092, when the first bytes of every value of version 2 look like a past expiry of version 1. */
    @ParameterizedTest
    @CsvSource({"V0, 100", "V1, 100", "V2, 100", "V2, -0x70000000"})
    void everyValueVersionSkipsItsExpiredRowsAndNoOthers(ValueFormat version, int now) {
        format = version;
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory, false)) {
            apply(engine, IntStream.range(0, 1_000).mapToObj(i -> row(i, now)).toList());
            assertThat(EntityCount.estimate(engine.reader(), format, now)).isZero();
            apply(
                    engine,
                    IntStream.range(1_000, 1_200)
                            .mapToObj(i -> row(i, i < 1_100 ? now + 1 : StoredValue.NEVER))
                            .toList());

            try (EngineSnapshot snapshot = engine.reader().snapshot();
                    RangeCursor cursor = snapshot.rangeCursor(format, now, EngineSnapshot.SkipLimit.NONE)) {
                assertThat(read(snapshot, 0, KEYS, now, false)).hasSize(200);
                assertThat(read(snapshot, 0, KEYS, now, false)).hasSize(200);
                assertThat(read(snapshot, 0, KEYS, now - 1, false)).hasSize(1_200);
                assertThat(cursor.seek(key(0), key(KEYS))).isTrue();
                assertThat(cursor.key().getInt(3)).as("rows skipped").isBetween(900, 1_000);
            }
        }
    }

    @Test
    void aRowThatKeepsMovingIntoDeadRangesIsAlwaysFound() {
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory, false)) {
            apply(engine, List.of(row(0, StoredValue.NEVER)));
            CompletableFuture<Void> writer = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < 20_000; i++) {
                            apply(
                                    engine,
                                    List.of(
                                            new RowChange(key(i * 77 % 300), null),
                                            row((i + 1) * 77 % 300, StoredValue.NEVER)));
                        }
                    },
                    task -> new Thread(task).start());
            do {
                try (EngineSnapshot snapshot = engine.reader().snapshot()) {
                    assertThat(read(snapshot, 0, KEYS, 0, false)).hasSize(1);
                }
            } while (!writer.isDone());
            writer.join();
        }
    }

    private List<Integer> read(EngineSnapshot snapshot, int from, int to, int now, boolean stops) {
        List<Integer> live = new ArrayList<>();
        Queue<byte[]> starts = new ArrayDeque<>(List.of(key(from)));
        try (RangeCursor cursor = snapshot.rangeCursor(format, now, (key, entries) -> stops && starts.add(key))) {
            while (!starts.isEmpty()) {
                for (boolean isOnRow = cursor.seek(starts.remove(), key(to)); isOnRow; isOnRow = cursor.next()) {
                    if (!StoredValue.isExpired(format.expireTsSeconds(RangeCursor.copy(cursor.value())), now)) {
                        live.add(cursor.key().getInt(3));
                    }
                }
            }
        }
        return live;
    }

    private static void apply(Engine engine, List<RowChange> rows) {
        engine.writer().apply(engine.status().appliedDecree() + 1, rows);
    }

    private RowChange row(int number, int expiry) {
        return new RowChange(key(number), format.of(expiry, 0, new byte[1]));
    }

    /** Some keys are too long for a reused bound. */
    private static byte[] key(int number) {
        return StoredKey.of(
                new byte[1],
                ByteBuffer.allocate(number % 20 == 0 ? 1_100 : 4).putInt(number).array());
    }
}
