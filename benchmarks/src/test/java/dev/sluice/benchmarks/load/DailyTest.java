package dev.sluice.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.benchmarks.load.DailyReport.Memory;
import dev.sluice.benchmarks.load.DailyReport.Pair;
import dev.sluice.benchmarks.measure.Target;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.client.Row;
import dev.sluice.common.command.JsonText;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class DailyTest {
    private static final int WRITTEN = DailyRows.FIRST_WRITTEN_VERSION;

    @Test
    void aTinyRunMeasuresBothSidesOfEveryRatio(@TempDir Path directory) throws Exception {
        StopSignal stop = new StopSignal();
        DailyRun run = new DailyRun(new DailyRun.Plan(2_000, 3_000, 1, 1, 50), directory, stop, line -> {});

        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), DailyRun.SERVER_OPTIONS)) {
            cluster.awaitNewestFormat(stop);

            assertThat(run.downloads(cluster))
                    .singleElement()
                    .satisfies(day -> assertThat(day.ratio()).isBetween(0.01, 0.2));
            assertThat(List.of(
                            run.pauses(cluster).get(0), run.throughputs(cluster).get(0)))
                    .allSatisfy(pair -> {
                        assertThat(pair.with()).isPositive();
                        assertThat(pair.without()).isPositive();
                    });

            BuiltSet set = BuiltSet.build(
                    LoadRows.ofSize(10_000, 100, 1),
                    directory.resolve("set"),
                    directory.resolve("build"),
                    "switch",
                    2,
                    SstOptions.DEFAULTS,
                    stop);
            cluster.createApp("switch", 2);
            SwitchBenchmark.Round round = SwitchBenchmark.round(cluster, set, 2, 10, stop);
            assertThat(SwitchBenchmark.target(List.of(round)).found()).isPositive();
        }
        assertThat(run.failures().wrong()).isZero();
    }

    @Test
    void verificationFindsWrongMissingAndExtraRows() {
        DailyRows rows = new DailyRows(2, 3);
        rows.onWritten(2, WRITTEN, true);

        verify(rows, WRITTEN, row(0, 0), row(1, 1), row(2, WRITTEN));
        verify(rows, WRITTEN + 1, row(0, 0), row(1, 1));
        assertThatThrownBy(() -> verify(rows, WRITTEN, row(0, 0), row(1, 0), row(2, WRITTEN)))
                .hasMessageContaining("row 1 of app 'users' does not have the loaded value");
        assertThatThrownBy(() -> verify(rows, WRITTEN, row(0, 0), row(1, 1)))
                .hasMessageContaining("row 2 of app 'users' is missing");
        assertThatThrownBy(() -> verify(rows, WRITTEN + 1, row(0, 0), row(1, 1), row(2, WRITTEN)))
                .hasMessageContaining("row 2 of app 'users' is unexpected");
    }

    @Test
    void targetsAreReachedUpToTheirBounds() {
        Failures failures = new Failures();
        assertThat(report(5, 80, 200, 100, failures).targets()).hasSize(5).allMatch(Target::reached);

        failures.addUnfinished(1);
        assertThat(report(6, 79, 201, 101, failures).targets()).noneMatch(Target::reached);
    }

    @Test
    void reportShowsBothSidesAsTextAndJson() {
        DailyReport report = report(5, 80, 200, 100, new Failures());

        assertThat(report.ratioTable().toString()).contains("80.00 (80.00-80.00)", "0.80 (0.80-0.80)");
        assertThat(report.memoryTable().toString()).contains("builder");
        assertThat(JsonText.indented(report.json())).contains("writes_per_second", "80.0", "builder", "reached");
    }

    private static DailyReport report(int download, int throughput, int pause, int memory, Failures failures) {
        return new DailyReport(
                List.of(new Pair(download, 100)),
                List.of(new Pair(throughput, 100)),
                List.of(new Pair(pause, 100)),
                List.of(new Memory("builder", 1, memory, 100)),
                failures);
    }

    private static void verify(DailyRows rows, int keptVersion, Row... found) {
        rows.verify("users", List.of(found).iterator(), 1, keptVersion);
    }

    private static Row row(int row, int version) {
        return new Row(DailyRows.hashKey(row), DailyRows.sortKey(row), DailyRows.value(row, version));
    }
}
