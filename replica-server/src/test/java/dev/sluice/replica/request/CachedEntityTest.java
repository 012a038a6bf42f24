package dev.sluice.replica.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.data.PackedEntries;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.atomic.TableValueCodec;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineOptions;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.traffic.RequestCounts;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The network thread either reads an entity completely from memory, or leaves it to the read pool. */
final class CachedEntityTest {
    private static final long NOW_MS = 1_800_000_000_000L;
    private static final int EXPIRED = 1;
    private static final int ABSENT = -1;

    private final LiveRows live = new LiveRows(new TableValueCodec(ValueFormat.V1, 0), NOW_MS, new RequestCounts(0));
    private final RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
    private final Engine engine;
    private long decree;

    CachedEntityTest(@TempDir Path directory) {
        engine = factory.open(directory.resolve("engine"));
    }

    @AfterEach
    void close() {
        engine.close();
        factory.close();
    }

    @Test
    void everyAnswerEqualsAMapThroughWritesDeletesAndFlushes() {
        Random random = new Random(1);
        Map<Integer, Map<Integer, Integer>> model = new TreeMap<>();
        int answers = 0;
        for (int step = 0; step < 300; step++) {
            int entity = random.nextInt(8);
            int field = random.nextInt(6);
            Map<Integer, Integer> fields = model.computeIfAbsent(entity, _ -> new TreeMap<>());
            fields.remove(field);
            switch (random.nextInt(4)) {
                case 0 -> write(entity, field, null);
                case 1 -> write(entity, field, StoredValue.of(EXPIRED, 0, new byte[] {1}));
                default -> {
                    write(entity, field, value(step % 100, 900));
                    fields.put(field, step % 100);
                }
            }
            if (step % 100 == 50) {
                engine.maintenance().flush();
            }
            List<Integer> all = new ArrayList<>();
            fields.forEach((name, value) -> all.addAll(List.of(name, value)));
            all.add(ABSENT);
            List<Integer> answer = read(entity);
            assertThat(answer).isIn(all, null);
            assertThat(read(entity, 1, 4))
                    .isIn(List.of(fields.getOrDefault(1, ABSENT), fields.getOrDefault(4, ABSENT)), null);
            answers += answer == null ? 0 : 1;
            cache(entity);
        }
        assertThat(answers).isBetween(200, 299);
    }

    @Test
    void anEntityIsNotCutOffAtItsFirstUncachedBlock() {
        IntStream.range(0, 3).forEach(field -> write(1, field, value(7, 5_000)));
        engine.maintenance().flush();
        engine.reader().get(key(1, 0));
        write(1, 3, value(8, 1));

        assertThat(read(1)).isNull();
        cache(1);
        assertThat(read(1)).containsExactly(0, 7, 1, 7, 2, 7, 3, 8, ABSENT);
    }

    @Test
    void manyFieldsLongValuesAndManyDeletesAreLeftToThePool() {
        for (int field = 0; field < 64; field++) {
            write(1, field, value(1, 1));
            write(2, field, null);
        }
        assertThat(read(1)).hasSize(2 * 64 + 1);
        write(1, 64, value(1, 1));
        write(2, 64, value(1, 1));
        write(3, 0, value(1, 20_000));

        assertThat(read(1)).isNull();
        assertThat(read(2)).isNull();
        assertThat(read(3)).isNull();
    }

    /** Returns the first byte of each entry of the reply. */
    private @Nullable List<Integer> read(int entity, int... fields) {
        EntityGroup group = new EntityGroup()
                .setHashKeys(List.of(Blob.of(name(entity))))
                .setSortKeys(Arrays.stream(fields)
                        .mapToObj(field -> Blob.of(name(field)))
                        .toList());
        List<Blob> chunks = EntityReader.chunksFromMemory(
                engine.reader(), new EntityPart().setGroups(List.of(group)), live, bytes -> {});
        if (chunks == null) {
            return null;
        }
        PackedEntries.Reader entries = new PackedEntries.Reader(chunks);
        List<Integer> found = new ArrayList<>();
        while (fields.length == 0 ? !found.contains(ABSENT) : found.size() < fields.length) {
            byte[] entry = entries.next();
            found.add(entry == null ? ABSENT : (int) entry[0]);
        }
        return found;
    }

    private void cache(int entity) {
        try (var snapshot = engine.reader().snapshot();
                var rows = snapshot.rangeCursor()) {
            byte[] prefix = StoredKey.of(name(entity), new byte[0]);
            boolean isOnRow = rows.seek(prefix, StoredKey.after(prefix));
            while (isOnRow) {
                isOnRow = rows.next();
            }
        }
    }

    private void write(int entity, int field, byte @Nullable [] stored) {
        engine.writer().apply(++decree, List.of(new RowChange(key(entity, field), stored)));
    }

    private static byte[] value(int first, int length) {
        return StoredValue.of(StoredValue.NEVER, 0, Arrays.copyOf(name(first), length));
    }

    private static byte[] key(int entity, int field) {
        return StoredKey.of(name(entity), name(field));
    }

    private static byte[] name(int number) {
        return new byte[] {(byte) number};
    }
}
