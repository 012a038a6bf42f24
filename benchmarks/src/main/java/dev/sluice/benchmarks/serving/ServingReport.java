package dev.sluice.benchmarks.serving;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.common.view.TextTable;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The figures of one layout as tables, and the ratios between them. */
record ServingReport(Entities data, Map<Subject, Figures> figures) {
    void print(PrintWriter out) {
        TextTable loads = TextTable.columns(
                Output.text(
                        "%,d entities of %s, %,d bytes each", data.count(), data.layout(), data.bytes() / data.count()),
                "store",
                "load s",
                "bytes per entity");
        figures.forEach((subject, found) -> loads.add(
                subject.title(), Output.text("%.1f", found.loadSeconds()), found.storedBytes() / data.count()));
        TextTable reads = TextTable.columns(
                Output.text(
                        "reads of %s; the small cache has %d MiB", data.layout(), ServingRun.smallCacheMebibytes(data)),
                "read",
                "store",
                "p50 ms",
                "p99 ms",
                "server CPU ms",
                "reads");
        for (Scenario scenario : Scenario.values()) {
            figures.forEach((subject, all) -> all.find(scenario)
                    .ifPresent(found -> reads.add(
                            scenario,
                            subject.title(),
                            ms(found.ms(50)),
                            ms(found.ms(99)),
                            scenario.isPaced() ? "-" : ms(found.serverCpuMs()),
                            found.count())));
        }
        Output.line(out, "%n%s%n%s", loads, reads);
        Figures own = figures.get(Subject.SLUICE);
        figures.forEach((subject, other) -> {
            if (own != null && subject != Subject.SLUICE) {
                Output.line(
                        out,
                        "%s, load with its build: time ÷ %s is %.2f",
                        data.layout(),
                        subject.title(),
                        own.loadSeconds() / other.loadSeconds());
            }
        });
        printRatio(out, Scenario.BESIDE_BATCHES, 99, "alone", find(Subject.SLUICE, Scenario.ALONE));
        for (Scenario scenario : List.of(Scenario.ONE, Scenario.HUNDRED, Scenario.THOUSAND, Scenario.SMALL_CACHE)) {
            printRatio(out, scenario, 50, Subject.BASELINE.title(), find(Subject.BASELINE, scenario));
        }
    }

    /** Prints nothing unless both sides were measured. */
    private void printRatio(
            PrintWriter out, Scenario scenario, int percentile, String baseName, Optional<Figures.Reads> base) {
        find(Subject.SLUICE, scenario)
                .flatMap(own -> base.map(other -> own.ms(percentile) / other.ms(percentile)))
                .ifPresent(ratio -> Output.line(
                        out, "%s, %s: p%d ÷ %s is %.2f", data.layout(), scenario, percentile, baseName, ratio));
    }

    private Optional<Figures.Reads> find(Subject subject, Scenario scenario) {
        return Optional.ofNullable(figures.get(subject)).flatMap(found -> found.find(scenario));
    }

    private static String ms(double ms) {
        return Output.text("%.3f", ms);
    }
}
