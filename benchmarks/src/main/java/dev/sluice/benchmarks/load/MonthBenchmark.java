package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.measure.ServerOverrides;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.dist.logging.Logging;
import dev.sluice.shell.fileset.ByteSize;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark month}. */
@Command(
        name = "month",
        description = {
            "Runs a month of daily loads under client traffic, and shows whether the cluster's resource use keeps growing.",
            "",
            "One cluster in this process has an app for each mode: merge, replace and behind. Each day, every app loads a"
                    + " new set while clients read and write. The peaks of disk use, live heap, open files and SST count over"
                    + " the last five days are compared with those of days 6 to 10. The exit code is 1 if a client read a"
                    + " wrong value.",
            "",
            "The app of mode behind loads new keys each day, which expire after three days. Its disk use rises, because expired"
                    + " values wait for a compaction, and the app keeps every expired key until a replace."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class MonthBenchmark implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(names = "--days", defaultValue = "30", paramLabel = "N", description = "Daily loads of each mode.")
    private int days;

    @Option(
            names = "--day-seconds",
            defaultValue = "10",
            paramLabel = "S",
            description =
                    "Minimum length of a day. Replicas look for wasted space every 10 s, so it accumulates if days are shorter.")
    private int daySeconds;

    @Option(
            names = "--size",
            defaultValue = "8MiB",
            converter = ByteSize.Converter.class,
            paramLabel = "BYTES",
            description = "Size of each set, keys and values.")
    private ByteSize size;

    @Option(
            names = "--value-bytes",
            defaultValue = "1000",
            paramLabel = "N",
            description = "Size of each loaded value.")
    private int valueBytes;

    @Option(names = "--partitions", defaultValue = "2", paramLabel = "N", description = "Partitions of each app.")
    private int partitions;

    @Option(names = "--reads", defaultValue = "100", paramLabel = "N", description = "Reads per second of each app.")
    private int readsPerSecond;

    @Option(
            names = "--writes",
            defaultValue = "20",
            paramLabel = "N",
            description = "Writes of 100 bytes per second to each app.")
    private int writesPerSecond;

    @Mixin
    private ServerOverrides overrides = new ServerOverrides();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Where a temporary directory for the cluster and the sets is created.",
            defaultValue = "${sys:java.io.tmpdir}")
    private Path parent;

    @Override
    public Integer call() throws Exception {
        MonthRun.Plan plan = plan();
        StopSignal stop = new StopSignal();
        PrintWriter out = spec.commandLine().getOut();
        return WorkDirectory.run(parent, stop, out, directory -> {
            Logging.toFile(directory.resolve("benchmark.log"));
            MonthReport report = new MonthRun(plan, directory, stop).run(day -> {
                out.println(day.describe());
                out.flush();
            });
            out.println();
            out.println(report.table());
            out.println("rejected or failed client operations: " + report.failedOperations());
            out.println("wrong reads: " + report.wrongReads());
            out.flush();
            return report.wrongReads() == 0 ? 0 : 1;
        });
    }

    private MonthRun.Plan plan() {
        requireAtLeast("--days", days, MonthReport.DAYS_MIN);
        requireAtLeast("--day-seconds", daySeconds, 0);
        requireAtLeast("--size", size.bytes(), 1);
        requireAtLeast("--value-bytes", valueBytes, 1);
        requireAtLeast("--partitions", partitions, 1);
        requireAtLeast("--reads", readsPerSecond, 1);
        requireAtLeast("--writes", writesPerSecond, 1);
        return new MonthRun.Plan(
                days,
                daySeconds,
                LoadRows.ofSize(size.bytes(), valueBytes, 0),
                partitions,
                new ForegroundTraffic.Rates(readsPerSecond, writesPerSecond),
                overrides.values());
    }

    private void requireAtLeast(String option, long value, long minimum) {
        if (value < minimum) {
            throw new ParameterException(
                    spec.commandLine(), option + " is " + value + ", expected at least " + minimum);
        }
    }
}
