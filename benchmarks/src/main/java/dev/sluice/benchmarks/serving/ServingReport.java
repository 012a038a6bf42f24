package dev.sluice.benchmarks.serving;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Target;
import dev.sluice.common.view.TextTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The figures of one layout as tables, and their comparison with the targets. */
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
        targets().forEach(target -> Output.line(out, "%s", target));
    }

    /** Leaves out the targets whose stores were not measured. */
    private List<Target> targets() {
        List<Optional<Target>> targets = new ArrayList<>();
        if (data.hasFields()) {
            targets.add(against(Subject.KVROCKS, Scenario.THOUSAND, 50, 0.25));
            targets.add(against(Subject.VALKEY, Scenario.THOUSAND, 50, 3));
            targets.add(loadAgainstValkey(1.2));
        } else {
            targets.add(against(Subject.KVROCKS, Scenario.THOUSAND, 50, 0.5));
            targets.add(against(Subject.KVROCKS, Scenario.THOUSAND, 99, 0.8));
        }
        targets.add(against(Subject.KVROCKS, Scenario.SMALL_CACHE, 50, 0.8));
        targets.add(ratio(Scenario.BESIDE_BATCHES, 99, "alone", find(Subject.SLUICE, Scenario.ALONE), 3));
        for (Scenario scenario : List.of(Scenario.ONE, Scenario.HUNDRED, Scenario.THOUSAND, Scenario.SMALL_CACHE)) {
            targets.add(against(Subject.BASELINE, scenario, 50, 1.1));
        }
        return targets.stream().flatMap(Optional::stream).toList();
    }

    private Optional<Target> loadAgainstValkey(double max) {
        Figures own = figures.get(Subject.SLUICE);
        Figures peer = figures.get(Subject.VALKEY);
        if (own == null || peer == null) {
            return Optional.empty();
        }
        double ratio = own.loadSeconds() / peer.loadSeconds();
        return Optional.of(new Target(
                Output.text(
                        "%s, load: time ÷ valkey-cli --pipe is %.2f, target %.2f or less", data.layout(), ratio, max),
                ratio,
                ratio <= max));
    }

    private Optional<Target> against(Subject peer, Scenario scenario, int percentile, double max) {
        return ratio(scenario, percentile, peer.title(), find(peer, scenario), max);
    }

    private Optional<Target> ratio(
            Scenario scenario, int percentile, String baseName, Optional<Figures.Reads> base, double max) {
        return find(Subject.SLUICE, scenario)
                .flatMap(own -> base.map(other -> own.ms(percentile) / other.ms(percentile)))
                .map(ratio -> new Target(
                        Output.text(
                                "%s, %s: p%d ÷ %s is %.2f, target %.2f or less",
                                data.layout(), scenario, percentile, baseName, ratio, max),
                        ratio,
                        ratio <= max));
    }

    private Optional<Figures.Reads> find(Subject subject, Scenario scenario) {
        return Optional.ofNullable(figures.get(subject)).flatMap(found -> found.find(scenario));
    }

    private static String ms(double ms) {
        return Output.text("%.3f", ms);
    }
}
