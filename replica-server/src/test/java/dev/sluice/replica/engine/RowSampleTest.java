package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.data.SampleRowsResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The share of any range of keys, and of any field, is the same in the sample as in the partition. */
final class RowSampleTest {
    private static final int NOW = 1_000;
    private static final int FIELDS = 4;

    @TempDir
    Path directory;

    /** The first {@code expired} entities have expired, and a client has written each last field. */
    @ParameterizedTest
    @CsvSource({
        "20, 0, ''",
        "2000, 0, ''",
        "2000, 1000, ''",
        "50000, 0, ''",
        "50000, 30000, https://example.org/a/long/path/"
    })
    void aSampleIsSpreadOverTheLiveRows(int entities, int expired, String prefix) throws IOException {
        List<Path> staged;
        try (SstWriter writer = new SstWriter(number -> directory.resolve(number + ".sst"), SstOptions.DEFAULTS)) {
            for (int i = 0; i < entities; i++) {
                for (byte field = 0; field < FIELDS; field++) {
                    writer.add(
                            StoredKey.of((prefix + i).getBytes(UTF_8), new byte[] {field}),
                            StoredValue.of(
                                    i < expired ? NOW - 1 : NOW + 1,
                                    field == FIELDS - 1 ? 1 << 20 : 0,
                                    new byte[] {(byte) (i * i)}));
                }
            }
            staged = writer.finish();
        }
        try (RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = factory.open(directory.resolve("engine"), false)) {
            engine.writer().publish(1, new Publish(1, LoadMode.REPLACE, 1, ""), staged);

            SampleRowsResponse sample = new RowSample(ValueFormat.V1, NOW, 0).take(engine.reader(), 64, bytes -> {});

            List<Integer> ids = sample.getLoaded().stream()
                    .map(key -> Integer.valueOf(
                            new String(StoredKey.hashKey(key.bytes()), UTF_8).substring(prefix.length())))
                    .toList();
            assertThat(sample.isIsComplete()).isEqualTo(entities == 20);
            assertThat(ids).hasSizeBetween(60, 512).allMatch(id -> id >= expired);
            assertThat(3 * sample.getWrittenSize()).isCloseTo(ids.size(), within(ids.size() / 10));
            for (double share : List.of(0.1, 0.5, 0.8)) {
                double bound = expired + share * (entities - expired);
                assertThat(ids.stream().filter(id -> id < bound).count() / (double) ids.size())
                        .isCloseTo(share, within(0.1));
            }
        }
    }
}
