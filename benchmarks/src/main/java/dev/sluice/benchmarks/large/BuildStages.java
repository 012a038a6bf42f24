package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.benchmarks.measure.ThreadTimes;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Bounds the speed-up of each stage of a build on 64 CPUs, on any machine: the CPU time of its threads ÷ that of the busiest. */
final class BuildStages {
    private static final String PARSERS = "fileset-parse";
    private static final long INTERVAL_NANOS = 100_000_000;

    /** Shares of the parsers' work. The first half warms up the JIT compiler. */
    private static final double WARM = 0.5;

    private static final double READ = 0.97;

    private final List<ThreadTimes> samples = new ArrayList<>();
    private final ThreadTimes times = new ThreadTimes();
    private long sampledNanos = System.nanoTime();

    private BuildStages() {}

    static void run(Workbench bench, RealisticTable data, @Nullable Path jars) throws IOException, StoppedException {
        Path export = bench.export(data);
        new BuildStages().measure(bench, export, "");
        if (jars != null) {
            new BuildStages()
                    .measure(BaselineComparison.withLauncherOf(jars.toAbsolutePath(), bench), export, "baseline, ");
        }
    }

    private void measure(Workbench bench, Path export, String side) throws IOException, StoppedException {
        // The launcher chooses the collector by nproc, which obeys the first variable.
        List<String> command = new ArrayList<>(
                List.of("env", "OMP_NUM_THREADS=64", "SLUICE_JAVA_OPTIONS=-XX:ActiveProcessorCount=64"));
        command.addAll(bench.launcher());
        command.addAll(List.of(
                "fileset",
                "build",
                export.toString(),
                "--hash-key=id",
                "--fields=*",
                "--app=a",
                "--partitions=128",
                "--memory=4500M",
                "--root=" + Files.createTempDirectory(bench.directory(), "set")));
        MeasuredProcess.run(
                command, bench.directory(), bench.directory().resolve("build.log"), bench.stop(), this::sample);
        report(bench, side + "reading and spilling", after(READ).since(after(WARM)));
        report(bench, side + "writing", times.since(after(READ)));
    }

    private void sample(long pid) {
        if (System.nanoTime() - sampledNanos > INTERVAL_NANOS) {
            times.sample(pid);
            samples.add(times.since(new ThreadTimes()));
            sampledNanos = System.nanoTime();
        }
    }

    private ThreadTimes after(double share) {
        double seconds = share * times.seconds(PARSERS).getSum();
        return samples.stream()
                .filter(sample -> sample.seconds(PARSERS).getSum() >= seconds)
                .findFirst()
                .orElseThrow();
    }

    private static void report(Workbench bench, String stage, ThreadTimes used) {
        DoubleSummaryStatistics all = used.seconds(ThreadTimes.MAIN, "fileset-");
        bench.report(
                all.getSum() / all.getMax(),
                "%s, CPU time ÷ the busiest thread (%.2f s and %.2f s; main thread %.2f s)",
                stage,
                all.getSum(),
                all.getMax(),
                used.seconds(ThreadTimes.MAIN).getMax());
    }
}
