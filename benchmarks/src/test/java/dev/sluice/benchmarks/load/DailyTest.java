package dev.sluice.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.benchmarks.load.DailyReport.Memory;
import dev.sluice.benchmarks.load.DailyReport.Pair;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.client.Row;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class DailyTest {
    private static final int WRITTEN = DailyRows.FIRST_WRITTEN_VERSION;

    @Test
    @Tag("soak")
    void aTinyRunMeasuresBothSidesOfEveryRatio(@TempDir Path directory) throws Exception {
        StopSignal stop = new StopSignal();
        DailyRun run = new DailyRun(new DailyRun.Plan(2_000, 100, 1, 1, 50), directory, stop, line -> {});

        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), DailyRun.SERVER_OPTIONS)) {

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
            assertThat(SwitchBenchmark.round(cluster, set, 2, 10, stop)).isNotNegative();
            cluster.admin().setAppEnvs("switch", DailyApp.HISTORY);
            assertThat(SwitchBenchmark.rollback(cluster, set, 2, 10, stop)).isNotNegative();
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
    void reportShowsBothSidesAndTheirRatio() {
        DailyReport report = report(5, 80, 200, 100, new Failures());

        assertThat(report.ratioTable().toString()).contains("12,500 (", "10,000 (", "1.25 (1.25-1.25)");
        assertThat(report.memoryTable().toString()).contains("builder", "1.00");
        assertThat(DailyReport.downloadRatio(report.downloads())).endsWith("0.050");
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
