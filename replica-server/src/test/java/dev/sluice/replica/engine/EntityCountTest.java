package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EntityCountTest {
    private static final byte[] VALUE = StoredValue.of(StoredValue.NEVER, 0, new byte[1]);

    @TempDir
    Path directory;

    /** Every {@code step}th entity of a range is deleted. */
    @ParameterizedTest
    @CsvSource({
        "30000, 0, 5000, 1, false",
        "30000, 1000, 6000, 1, false",
        "65000, 0, 51000, 1, false",
        "40000, 0, 40000, 2, true",
        "12000, 6000, 12000, 1, false"
    })
    void deletedEntitiesDoNotSkewTheEstimate(int entities, int from, int to, int step, boolean allowsBehind)
            throws IOException {
        List<Path> staged;
        try (SstWriter writer = new SstWriter(number -> directory.resolve(number + ".sst"), SstOptions.DEFAULTS)) {
            for (int i = 0; i < entities; i++) {
                byte[] id = Integer.toString(100_000 + i).getBytes(UTF_8);
                if (from <= i && i < to && i % step == 0) {
                    writer.add(StoredKey.of(id, EntityTombstone.sortKey()), Tombstone.ofEntity());
                } else {
                    writer.add(StoredKey.of(id, new byte[] {'a'}), VALUE);
                    writer.add(StoredKey.of(id, new byte[] {'b'}), VALUE);
                }
            }
            staged = writer.finish();
        }
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory.resolve("engine"), allowsBehind)) {
            engine.writer().publish(1, new Publish(1, LoadMode.REPLACE, 1, ""), staged);

            long live = (long) entities - (to - from) / step;
            assertThat(EntityCount.estimate(engine.reader(), ValueFormat.V1, 1_000))
                    .isCloseTo(live, withinPercentage(5));
        }
    }
}
