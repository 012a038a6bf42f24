package dev.sluice.replica.traffic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.view.HotKeyRule;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.admin.CountedKey;
import dev.sluice.wire.admin.KeyMeasure;
import dev.sluice.wire.admin.KeyTraffic;
import dev.sluice.wire.data.ReadResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the sketches with exact counts. */
final class KeyWatchesTest {
    private final KeyWatches watches = new KeyWatches();
    private final SplittableRandom random = new SplittableRandom(1);

    @BeforeEach
    void start() {
        assertThat(watches.start(1, 1_000)).isTrue();
    }

    @Test
    void findsOnePercentAmongAMillionReadsAndNeverOvercounts() {
        int[] exact = new int[1_000_000];
        for (int i = 0; i < exact.length; i++) {
            int key = random.nextInt(100) < 3 ? random.nextInt(3) : random.nextInt(exact.length);
            exact[key]++;
            watches.onRequest(KeyMeasure.READS, bytes("" + key));
        }
        Map<String, Long> hot = hot(KeyMeasure.READS);
        assertThat(hot).containsOnlyKeys("0", "1", "2");
        hot.forEach((key, count) -> assertThat(count).isGreaterThan(exact[Integer.parseInt(key)] * 99L / 100));
        assertThat(report(KeyMeasure.READS).getAmount()).isEqualTo(exact.length);
        assertThat(report(KeyMeasure.READS).getHeaviest())
                .allMatch(key -> key.getAmount() <= exact[Integer.parseInt(name(key))]);
    }

    @ParameterizedTest
    @CsvSource({"10, 5", "10, 10000", "100, 300", "100, 50000", "1000, 2000", "1000000, 50000"})
    void uniformTrafficHasNoHotKey(int keys, int reads) {
        for (int i = 0; i < reads; i++) {
            byte[] key = bytes("" + random.nextInt(keys));
            watches.onRequest(KeyMeasure.READS, key);
            watches.onReply(key, new ReadResponse(), 1 + random.nextInt(1000));
        }
        assertThat(hot(KeyMeasure.READS)).isEmpty();
        assertThat(hot(KeyMeasure.READ_BYTES)).isEmpty();
    }

    @Test
    void oneLargeWriteOutlastsManySmallOnesWithoutHashKeys() {
        RowChange field = new RowChange(StoredKey.of(bytes("huge"), bytes("name")), new byte[30]);
        watches.onRows(Collections.nCopies(10_000, field));
        for (int i = 0; i < 50_000; i++) {
            watches.onRows(List.of(new RowChange(StoredKey.of(new byte[0], bytes("" + i)), field.value())));
        }
        assertThat(hot(KeyMeasure.WRITE_BYTES)).isEqualTo(Map.of("huge", 400_000L));
    }

    @Test
    void longKeysAreTruncatedButCountedApart() {
        List.of("a", "b").forEach(end -> watches.onRequest(KeyMeasure.READS, bytes("x".repeat(500) + end)));
        assertThat(report(KeyMeasure.READS).getHeaviest())
                .hasSize(2)
                .allMatch(key -> key.isTruncated() && name(key).length() == 128);
    }

    @Test
    void watchesAreBoundedAndExpire() {
        RequestCounts counts = new RequestCounts(0);
        assertThat(IntStream.range(0, 9).filter(id -> counts.keys().start(id, 1_000 + id)))
                .hasSize(4);
        counts.onTick(1_000);
        assertThat(counts.keys().report(0, KeyMeasure.READS)).isEmpty();
        assertThat(counts.keys().report(1, KeyMeasure.READS)).isPresent();
        assertThat(counts.keys().start(9, 2_000)).isTrue();
    }

    private KeyTraffic report(KeyMeasure measure) {
        return watches.report(1, measure).orElseThrow();
    }

    private Map<String, Long> hot(KeyMeasure measure) {
        KeyTraffic all = report(measure);
        return all.getHeaviest().stream()
                .filter(key -> HotKeyRule.isHot(key, all))
                .collect(Collectors.toMap(KeyWatchesTest::name, CountedKey::getAmount));
    }

    private static String name(CountedKey key) {
        return new String(key.getPrefix().bytes(), UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
