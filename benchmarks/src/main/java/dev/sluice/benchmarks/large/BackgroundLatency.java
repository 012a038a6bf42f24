package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.benchmarks.serving.KvrocksStore;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;

/** Single reads while a server loads, writes an app checkpoint and scrubs, and while Kvrocks receives the same rows. */
record BackgroundLatency(Workbench bench, RealisticTable data) {
    private static final int ROUNDS = 5;
    private static final int WARM_UP_ROUNDS = 2;
    private static final int CACHE_MEBIBYTES = 32;
    private static final String REPLACE = "replace";

    void run() throws IOException, StoppedException {
        Map<String, List<LoadTimeline>> ours = measureSluice();
        ours.forEach((work, runs) -> bench.report(
                slowdown(median(runs, BackgroundLatency::slowdown)),
                "%s: read p99 ÷ quiet, median of %d",
                work,
                ROUNDS));
        List<LoadTimeline> loads = Objects.requireNonNull(ours.get(REPLACE));
        LoadTimeline theirs = measureKvrocks();
        bench.report(
                median(loads, LoadTimeline::loadSeconds).loadSeconds() / theirs.loadSeconds(),
                "duration of the replace ÷ Kvrocks");
        LoadTimeline typical = median(loads, BackgroundLatency::slowdown);
        bench.report(
                typical.during().p99Ms() / theirs.during().p99Ms(),
                "single reads during a load: gateway's p99 ÷ Kvrocks");
        plot(List.of(typical, theirs));
    }

    private Map<String, List<LoadTimeline>> measureSluice() throws IOException, StoppedException {
        Map<String, List<LoadTimeline>> runs = new LinkedHashMap<>();
        Path root = bench.directory().resolve("sets");
        bench.build(bench.export(data), root, 8);
        try (LargeCluster cluster = LargeCluster.start(bench, "cluster", 1, 1)) {
            cluster.restartWithCache(CACHE_MEBIBYTES);
            Map<String, SingleReads.Work> works = new LinkedHashMap<>();
            String app = "--app=" + Entities.APP;
            works.put(
                    REPLACE,
                    () -> cluster.runHere(
                            "load", Workbench.setIn(root).toString(), app, "--mode=replace", "--replicas=1"));
            works.put(
                    "app checkpoint",
                    () -> cluster.runHere(
                            "checkpoint_app",
                            app,
                            "--watch",
                            "--to=" + Files.createTempDirectory(bench.directory(), "backup")));
            works.put("scrub", () -> cluster.runHere("scrub", app, "--watch"));
            for (int round = 0; round < WARM_UP_ROUNDS; round++) {
                for (SingleReads.Work warmUp : works.values()) {
                    warmUp.run();
                }
            }
            try (SingleReads reads = new SingleReads(cluster.startGateway(), data)) {
                reads.warmUp(bench);
                reads.during(Selection.ONE, data.count(), this::idle);
                for (int round = 0; round < ROUNDS; round++) {
                    for (var work : works.entrySet()) {
                        runs.computeIfAbsent(work.getKey(), any -> new ArrayList<>())
                                .add(readThrough("Sluice's gateway", work.getKey(), reads, work.getValue()));
                    }
                }
            }
        }
        return runs;
    }

    private LoadTimeline measureKvrocks() throws IOException, StoppedException {
        Path files = Files.createDirectories(bench.directory().resolve("kvrocks"));
        try (KvrocksStore kvrocks =
                new KvrocksStore(data, files, KvrocksComparison.LOADING_CACHE_MEBIBYTES, bench.stop())) {
            bench.progress("loading Kvrocks");
            kvrocks.load();
            kvrocks.resizeCache(CACHE_MEBIBYTES);
            Path commands = kvrocks.writeInput();
            bench.run(List.of("sync"));
            try (SingleReads reads = new SingleReads(kvrocks.port(), data)) {
                return readThrough("Kvrocks", REPLACE, reads, () -> kvrocks.pipe(commands));
            }
        }
    }

    private LoadTimeline readThrough(String store, String name, SingleReads reads, SingleReads.Work work)
            throws IOException, StoppedException {
        AtomicLong start = new AtomicLong();
        AtomicLong end = new AtomicLong();
        Samples samples = reads.during(Selection.ONE, data.count(), () -> {
            bench.stop().sleep(1_000); // the readers' threads start
            idle();
            start.set(System.nanoTime());
            work.run();
            end.set(System.nanoTime());
            if (name.equals(REPLACE)) {
                idle(); // for the plot
            }
        });
        LoadTimeline timeline = new LoadTimeline(store, samples, start.get(), end.get());
        bench.report(
                timeline.during().p99Ms(),
                "%s, %s of %.1f s: read p99 ms (%.2f before)",
                store,
                name,
                timeline.loadSeconds(),
                timeline.before().p99Ms());
        return timeline;
    }

    private void idle() throws StoppedException {
        bench.stop().sleep(LoadTimeline.MARGIN_MS);
    }

    private static double slowdown(LoadTimeline run) {
        return run.during().p99Ms() / run.before().p99Ms();
    }

    private static LoadTimeline median(List<LoadTimeline> runs, ToDoubleFunction<LoadTimeline> figure) {
        return runs.stream().sorted(Comparator.comparingDouble(figure)).toList().get(runs.size() / 2);
    }

    private void plot(List<LoadTimeline> stores) throws IOException {
        String title = Output.text(
                "%,d entities, %d connections, %,d reads per second; %,d reads per point",
                data.count(), SingleReads.CONNECTIONS, SingleReads.READS_PER_SECOND, LoadTimeline.READS_PER_INTERVAL);
        Path target = Path.of(System.getProperty("sluice.home", "."), "benchmarks", "target");
        Path file = Files.createDirectories(target).resolve("read-latency.svg");
        Files.writeString(file, LatencyPlot.svg(title, stores));
        Output.line(bench.out(), "plot of the read latency: %s", file);
    }
}
