package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.load.DailyReport.Memory;
import dev.sluice.benchmarks.load.DailyReport.Pair;
import dev.sluice.benchmarks.measure.JsonReport;
import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.logging.Logging;
import dev.sluice.shell.fileset.ByteSize;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark daily}. */
@Command(
        name = "daily",
        description = {
            "Measures what --changes-only saves, and what keeping newer writes costs.",
            "",
            "Downloads, write throughput and the write pause at a publish are measured with and without the feature, in turns,"
                    + " on a cluster in this process. Peak resident memory is measured with a process for the builder and for"
                    + " each server (Linux only). A replica server's limit is the manual's sizing advice.",
            "",
            "Two apps load the same exports, in which different rows change each night. The downloads of --changes-only include"
                    + " the full sets that its limits force from time to time.",
            "",
            "Every load is a replace, during which a client without retries writes and reads 500 rows per second. All rows are"
                    + " verified after each load. The exit code is 1 if a row is wrong or a client operation failed."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class DailyBenchmark implements Callable<Integer> {
    private static final int ROWS_MAX = 100_000_000;
    private static final int REPEATS_MAX = 1_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--rows",
            defaultValue = "100000",
            paramLabel = "N",
            description = "Rows of 100 bytes in each export. Memory is also measured at ten times as many.")
    private int rows;

    @Option(
            names = "--newer-writes",
            defaultValue = "1000000",
            paramLabel = "N",
            description = "Rows written after the export. Memory is measured at a tenth of them, and at all.")
    private int newerWrites;

    @Option(
            names = "--days",
            defaultValue = "30",
            paramLabel = "N",
            description = "Days of changes whose downloads are measured.")
    private int days;

    @Option(
            names = "--rounds",
            defaultValue = "5",
            paramLabel = "N",
            description = "Rounds of throughput and of pauses.")
    private int rounds;

    @Option(
            names = "--seconds",
            defaultValue = "3",
            paramLabel = "S",
            description = "Length of each measurement of throughput.")
    private int seconds;

    @Option(
            names = "--only-pause",
            split = ",",
            paramLabel = "MODE",
            description = "Measure only the write pause, for each of these modes: ${COMPLETION-CANDIDATES}.")
    private List<DailyRun.PauseMode> pauseModes = List.of();

    @Option(names = "--only-downloads", description = "Measure only the downloads.")
    private boolean onlyDownloads;

    @Option(
            names = "--builder-memory",
            defaultValue = "192MiB",
            converter = ByteSize.Converter.class,
            paramLabel = "BYTES",
            description = "The --memory of the measured builds.")
    private ByteSize builderMemory;

    @Option(
            names = "--server-heap",
            defaultValue = "384MiB",
            converter = ByteSize.Converter.class,
            paramLabel = "BYTES",
            description = "Heap of each measured server.")
    private ByteSize serverHeap;

    @Option(
            names = "--server-cache",
            defaultValue = "64MiB",
            converter = ByteSize.Converter.class,
            paramLabel = "BYTES",
            description = "Block cache of each measured replica server, including write buffers.")
    private ByteSize serverCache;

    @Option(
            names = "--dir",
            defaultValue = "${sys:java.io.tmpdir}",
            paramLabel = "DIR",
            description = "Where a temporary directory for the clusters and the sets is created.")
    private Path parent;

    @Mixin
    private JsonReport json = new JsonReport();

    private final StopSignal stop = new StopSignal();

    @Override
    public Integer call() throws Exception {
        requireUpTo("--rows", rows, ROWS_MAX / DailyRun.SCALE);
        requireUpTo("--newer-writes", newerWrites, ROWS_MAX);
        requireUpTo("--days", days, REPEATS_MAX);
        requireUpTo("--rounds", rounds, REPEATS_MAX);
        requireUpTo("--seconds", seconds, REPEATS_MAX);
        if (onlyDownloads && !pauseModes.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "--only-downloads and --only-pause exclude each other");
        }
        return WorkDirectory.run(parent, stop, spec.commandLine().getErr(), directory -> {
            Logging.toFile(directory.resolve("benchmark.log"));
            return onlyDownloads || !pauseModes.isEmpty() ? measurePart(directory) : print(measure(directory));
        });
    }

    private DailyRun newRun(Path directory) {
        DailyRun.Plan plan = new DailyRun.Plan(rows, newerWrites, days, rounds, TimeUnit.SECONDS.toMillis(seconds));
        return new DailyRun(plan, directory, stop, this::printProgress);
    }

    private int measurePart(Path directory) throws IOException, StoppedException {
        DailyRun run = newRun(directory);
        PrintWriter out = spec.commandLine().getOut();
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), DailyRun.SERVER_OPTIONS)) {
            if (onlyDownloads) {
                out.println(DailyReport.downloadRatio(run.downloads(cluster)));
            } else {
                out.println(DailyReport.pauseTable(run.pauses(cluster, pauseModes)));
            }
        }
        return printFailures(run.failures());
    }

    private DailyReport measure(Path directory) throws IOException, StoppedException {
        DailyRun run = newRun(directory);
        List<Memory> memory = run.memory(
                new DailyRun.Limits(builderMemory.bytes(), serverHeap.bytes(), serverCache.bytes()),
                arguments -> launch(arguments, directory));
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), DailyRun.SERVER_OPTIONS)) {
            List<Pair> downloads = run.downloads(cluster);
            List<Pair> pauses = run.pauses(cluster);
            // Last, because its compactions would disturb the pauses.
            List<Pair> throughputs = run.throughputs(cluster);
            return new DailyReport(downloads, throughputs, pauses, memory, run.failures());
        }
    }

    private long launch(List<String> arguments, Path directory) throws IOException, StoppedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("sluice.home", "."), "bin", "sluice")
                .toAbsolutePath()
                .toString());
        command.addAll(arguments);
        return MeasuredProcess.run(command, directory, directory.resolve("build.log"), stop)
                .residentBytesMax();
    }

    private int print(DailyReport report) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        out.println();
        out.println(report.ratioTable());
        out.println(report.memoryTable());
        out.println(DailyReport.downloadRatio(report.downloads()));
        report.addTo(json).write(out);
        return printFailures(report.failures());
    }

    /** Returns the exit code. */
    private int printFailures(Failures failures) {
        Output.line(
                spec.commandLine().getOut(),
                "rejected, failed or wrong client operations: %d %s",
                failures.all(),
                failures.counts());
        return failures.all() == 0 ? 0 : 1;
    }

    private void requireUpTo(String option, int value, int maximum) {
        if (value < 1 || value > maximum) {
            throw new ParameterException(spec.commandLine(), option + " is " + value + ", expected 1 to " + maximum);
        }
    }

    private void printProgress(String text) {
        Output.line(spec.commandLine().getErr(), "%s", text);
    }
}
