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
import dev.sluice.wire.internal.PartitionSizeReply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RowsEstimateTest {
    private static final long ENTITIES = 40;
    private static final int COLUMNS = 300;

    @TempDir
    Path directory;

    /** The samples of apps with 4,096, 1,024 and 512 partitions. */
    @ParameterizedTest
    @ValueSource(ints = {97, 390, 781})
    void aSmallSampleOfAWideTableHasWholeEntities(int rowsMax) throws IOException {
        List<Path> staged;
        try (SstWriter writer = new SstWriter(number -> directory.resolve(number + ".sst"), SstOptions.DEFAULTS)) {
            for (int row = 0; row < ENTITIES * COLUMNS; row++) {
                writer.add(
                        StoredKey.of(name(row / COLUMNS), name(row % COLUMNS)),
                        StoredValue.of(StoredValue.NEVER, 0, new byte[1]));
            }
            staged = writer.finish();
        }
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory.resolve("engine"), false)) {
            engine.writer().publish(1, new Publish(1, LoadMode.REPLACE, 1, ""), staged);

            PartitionSizeReply size =
                    RowsEstimate.of(engine.reader(), rowsMax, 1_000).upperBound();
            assertThat(size.getEntities()).isEqualTo(ENTITIES);
            assertThat(size.getValues().values()).hasSize(COLUMNS).containsOnly(ENTITIES);
        }
    }

    private static byte[] name(int number) {
        return Integer.toString(1_000 + number).getBytes(UTF_8);
    }
}
