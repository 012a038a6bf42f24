package dev.sluice.benchmarks.load;

import static dev.sluice.benchmarks.measure.Output.text;

import dev.sluice.benchmarks.load.LoadResult.ForegroundFigures;
import dev.sluice.benchmarks.load.LoadResult.Time;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.common.view.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats the result tables of the load benchmark. */
final class LoadReport {

    private LoadReport() {}

    /** Returns the table of load times. */
    static TextTable loads(List<LoadResult> results, double clientSeconds) {
        TextTable table = TextTable.columns("loads", "case", "seconds", "÷ client", "errors");
        for (LoadResult result : results) {
            table.add(
                    result.loadCase().title(),
                    result.seconds(),
                    text("%.3f", result.seconds().median() / clientSeconds),
                    result.errorCount());
        }
        return table;
    }

    /** Returns the table of foreground read and write latencies. */
    static TextTable foreground(List<LoadResult> results) {
        TextTable table =
                TextTable.columns("foreground", "case", "", "when", "number", "p50 ms", "p99 ms", "p99.9 ms", "max ms");
        for (LoadResult result : results) {
            for (LoadResult.Round round : result.rounds()) {
                ForegroundFigures foreground = round.foreground();
                if (foreground != null) {
                    addTimes(table, result.loadCase().title(), "reads", foreground.reads());
                    addTimes(table, result.loadCase().title(), "writes", foreground.writes());
                }
            }
        }
        return table;
    }

    private static void addTimes(TextTable table, String title, String kind, Map<Time, Samples.Figures> figures) {
        figures.forEach((time, found) -> table.add(
                title,
                kind,
                time.name().toLowerCase(Locale.ROOT),
                text("%,d", found.count()),
                text("%.2f", found.p50Ms()),
                text("%.2f", found.p99Ms()),
                text("%.2f", found.p999Ms()),
                text("%.1f", found.maxMs())));
    }

    /** Returns a line for each rollback, for the write stalls, and for each round with failed operations. */
    static List<String> details(LoadResult result) {
        String title = result.loadCase().title();
        List<String> lines = new ArrayList<>();
        for (LoadResult.Round round : result.rounds()) {
            RollbackMeasurement rollback = round.rollback();
            if (rollback != null) {
                lines.add(text(
                        "%s: rollback %.3f s; %,d MiB on disk with both generations, %,d MiB with one",
                        title, rollback.seconds(), rollback.bytesWithBoth() >> 20, rollback.bytesAfter() >> 20));
            }
        }
        if (result.loadCase().hasForeground()) {
            List<Double> stalls = result.foreground().stream()
                    .map(ForegroundFigures::publishWriteMsMax)
                    .toList();
            lines.add(text("%s: longest write stall around the publish: %s ms", title, Summary.of(stalls)));
        }
        for (ForegroundFigures round : result.foreground()) {
            if (round.errorCount() > 0) {
                lines.add(text(
                        "%s: %d operations failed, %d rejected, %d wrong: %s",
                        title, round.failed(), round.rejected(), round.wrong(), round.errors()));
            }
        }
        return lines;
    }

    static TextTable baseline(ClientSample client) {
        return TextTable.facts("baseline")
                .add(
                        "the same rows through the client, seconds",
                        text(
                                "%.1f (extrapolated from %,d rows in %.1f s, %,.0f/s)",
                                client.secondsOfAll(), client.rows(), client.seconds(), client.rowsPerSecond()));
    }
}
