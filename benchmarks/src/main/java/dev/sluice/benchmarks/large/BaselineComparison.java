package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares this build with another, each with its own tool and servers. The two take turns. */
final class BaselineComparison {
    private static final int ROUNDS = 2;
    private static final int READ_TURNS = 40;
    private static final int READS_PER_TURN = 2_000;
    private static final int SINGLE_READ_TURNS = 8;
    private static final int CACHED_ENTITIES = 16;

    /** Small enough for the warm-up to touch all of it. Page faults of a new heap would otherwise count as work. */
    private static final String YOUNG_HEAP = "-Xmn96m";

    private final Workbench bench;
    private final LargeCluster ours;
    private final LargeCluster theirs;

    interface Measurement {
        void run(BaselineComparison sides, RealisticTable data) throws IOException, StoppedException;
    }

    private interface Starter {
        LargeCluster start(Workbench tools, String name, String classPath) throws IOException, StoppedException;
    }

    private BaselineComparison(Workbench bench, LargeCluster ours, LargeCluster theirs) {
        this.bench = bench;
        this.ours = ours;
        this.theirs = theirs;
    }

    /** @param jars of the other build; null compares this build with itself */
    static void run(Workbench bench, RealisticTable data, @Nullable Path jars, Measurement measurement)
            throws IOException, StoppedException {
        run(
                bench,
                data,
                jars,
                measurement,
                (tools, name, classPath) -> LargeCluster.start(tools, name, 1, 1, classPath, YOUNG_HEAP));
    }

    interface Comparison {
        void run(LargeCluster ours, LargeCluster theirs) throws IOException, StoppedException;
    }

    /** Gives both sides one server with these options. */
    static void run(Workbench bench, @Nullable Path jars, Map<String, String> options, Comparison comparison)
            throws IOException, StoppedException {
        run(bench, jars, comparison, (tools, name, classPath) -> LargeCluster.start(tools, name, classPath, options));
    }

    static void killedJob(Workbench bench, RealisticTable data, @Nullable Path jars)
            throws IOException, StoppedException {
        run(
                bench,
                data,
                jars,
                BaselineComparison::compareKilledJobs,
                (tools, name, classPath) -> LargeCluster.startProduction(tools, name, 1, classPath, YOUNG_HEAP));
    }

    /** Without jars, measures only this build. */
    static void production(Workbench bench, RealisticTable data, @Nullable Path jars)
            throws IOException, StoppedException {
        if (jars == null) {
            try (LargeCluster cluster = startProduction(bench, "cluster", OneboxProcesses.OUR_CLASSES)) {
                ProductionTraffic.run(bench, data, cluster);
            }
        } else {
            run(
                    bench,
                    data,
                    jars,
                    (sides, table) -> ProductionTraffic.compare(bench, table, sides.ours, sides.theirs),
                    BaselineComparison::startProduction);
        }
    }

    private static LargeCluster startProduction(Workbench tools, String name, String classPath)
            throws IOException, StoppedException {
        return LargeCluster.startProduction(tools, name, 3, classPath, YOUNG_HEAP);
    }

    private static void run(
            Workbench bench, RealisticTable data, @Nullable Path jars, Measurement measurement, Starter starter)
            throws IOException, StoppedException {
        run(bench, jars, (ours, theirs) -> measurement.run(new BaselineComparison(bench, ours, theirs), data), starter);
    }

    private static void run(Workbench bench, @Nullable Path jars, Comparison comparison, Starter starter)
            throws IOException, StoppedException {
        // A package and a checkout have the S3 plugin in different places.
        try (LargeCluster ours = starter.start(bench, "cluster", OneboxProcesses.OUR_CLASSES);
                LargeCluster theirs = jars == null
                        ? starter.start(bench, "baseline", OneboxProcesses.OUR_CLASSES)
                        : starter.start(
                                withLauncherOf(jars.toAbsolutePath(), bench),
                                "baseline",
                                String.format(
                                        Locale.ROOT,
                                        "%1$s/*:%1$s/../plugins/s3/*:%1$s/../../../bulkload/s3/target/plugin/*",
                                        jars.toAbsolutePath()))) {
            comparison.run(ours, theirs);
        }
    }

    static Workbench withLauncherOf(Path jars, Workbench bench) {
        Path launcher = Stream.iterate(jars, Objects::nonNull, Path::getParent)
                .map(home -> home.resolve("bin/sluice"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
        if (launcher == null) {
            bench.progress("%s is not inside an installation or checkout, so both sides use this build's tool", jars);
            return bench;
        }
        bench.progress("the baseline's tool is %s", launcher);
        return bench.withLauncher(List.of(launcher.toString()));
    }

    void loads(RealisticTable data) throws IOException, StoppedException {
        Path export = bench.export(data);
        // The servers' first load also pays for the JIT compiler.
        load(ours, export, Entities.APP);
        load(theirs, export, Entities.APP);
        int cacheMebibytes = (int) Math.max(1, (theirs.storedBytes() / LargeCluster.BYTES_PER_CACHED_BYTE) >> 20);
        new TableKinds(bench).forEach(data, export, this::compareLoads);
        ours.restartWithCache(cacheMebibytes);
        theirs.restartWithCache(cacheMebibytes);
        compareReads(Selection.ONE, data);
        compareReads(Selection.ALL, data);
    }

    void compactions(RealisticTable data) throws IOException, StoppedException {
        ours.restartWithCache(CompactedReads.CACHE_MEBIBYTES);
        theirs.restartWithCache(CompactedReads.CACHE_MEBIBYTES);
        Path export = bench.export(data);
        new TableKinds(bench).forEach(data, export, (title, input) -> {
            String app = "table_" + title.replace(' ', '_');
            LargeCluster.Compaction own = ours.loadAndCompact(input, app);
            LargeCluster.Compaction other = theirs.loadAndCompact(input, app);
            bench.report(own.awaitGrowth(), "%s, compacted ÷ loaded bytes (baseline %.2f)", title, other.awaitGrowth());
            new CompactedReads(bench, ours, theirs, app).compare(title, input, input.equals(export));
        });
    }

    private void compareKilledJobs(RealisticTable data) throws IOException, StoppedException {
        Path export = bench.export(data);
        ours.loadTable(export, Entities.APP);
        theirs.loadTable(export, Entities.APP);
        bench.progress("killing a job of %,d pipelines of %d reads", KilledJob.PIPELINES, KilledJob.READS);
        double own = new KilledJob(bench, ours, data).run();
        double other = new KilledJob(bench, theirs, data).run();
        bench.report(own / other, "killed job, replica server's CPU time ÷ baseline (%.2f s and %.2f s)", own, other);
    }

    void readsDuringLoads(RealisticTable data) throws IOException, StoppedException {
        new BackgroundLatency(bench, data, 5).compare(List.of(ours, theirs));
    }

    void singleReads(RealisticTable data) throws IOException, StoppedException {
        Path export = bench.export(data);
        ours.loadTable(export, Entities.APP);
        theirs.loadTable(export, Entities.APP);
        ours.restartWithCache(theirs.shrinkCache());
        try (SingleReads own = new SingleReads(ours.startGateway(), data);
                SingleReads other = new SingleReads(theirs.startGateway(), data)) {
            bench.progress("warming up");
            own.warmUp(bench);
            other.warmUp(bench);
            bench.progress("reading one entity at a time");
            for (int entities : List.of(data.count(), CACHED_ENTITIES)) {
                for (Selection selection : List.of(Selection.ONE, Selection.ALL)) {
                    compareSingleReads(own, other, selection, entities);
                }
            }
        }
    }

    private void compareSingleReads(SingleReads own, SingleReads other, Selection selection, int entities)
            throws IOException, StoppedException {
        List<List<Double>> micros = List.of(new ArrayList<>(), new ArrayList<>());
        for (int turn = 0; turn < 2 * SINGLE_READ_TURNS; turn++) {
            int side = turn % 2;
            LargeCluster cluster = side == 0 ? ours : theirs;
            double before = cluster.servingCpuSeconds();
            long reads = (side == 0 ? own : other)
                    .during(selection, entities, () -> bench.stop().sleep(1_000))
                    .count();
            micros.get(side).add((cluster.servingCpuSeconds() - before) * 1e6 / reads);
        }
        double ownMicros = Summary.of(micros.get(0)).median();
        double otherMicros = Summary.of(micros.get(1)).median();
        bench.report(
                ownMicros / otherMicros,
                "one %s read of %s ÷ baseline, CPU of gateway and replica server (%.0f µs and %.0f µs)",
                entities == CACHED_ENTITIES ? "cached" : "uncached",
                selection,
                ownMicros,
                otherMicros);
    }

    private void compareLoads(String title, Path input) throws IOException, StoppedException {
        List<LargeCluster> sides = List.of(ours, theirs);
        double[] tool = new double[2];
        double[] server = new double[2];
        double[] bytes = new double[2];
        for (int turn = 0; turn < 2 * ROUNDS; turn++) {
            // The order A B B A cancels a drift of the machine's speed.
            int side = (turn + 1) / 2 % 2;
            LargeCluster cluster = sides.get(side);
            long bytesBefore = cluster.storedBytes();
            CpuCost cost = load(cluster, input, "table_" + title.replace(' ', '_') + turn);
            tool[side] += cost.tool() / ROUNDS;
            server[side] += cost.replicaServers() / ROUNDS;
            bytes[side] = (double) (cluster.storedBytes() - bytesBefore);
        }
        bench.report(tool[0] / tool[1], "%s ÷ baseline, tool's CPU (%.2f s and %.2f s)", title, tool[0], tool[1]);
        bench.report(
                server[0] / server[1],
                "%s ÷ baseline, replica server's CPU (%.2f s and %.2f s)",
                title,
                server[0],
                server[1]);
        bench.report(bytes[0] / bytes[1], "%s ÷ baseline, stored bytes (%,.0f and %,.0f)", title, bytes[0], bytes[1]);
        bench.report(bytes[0] / (double) Files.size(input), "%s, stored bytes ÷ input", title);
    }

    private CpuCost load(LargeCluster cluster, Path input, String app) throws IOException, StoppedException {
        CpuCost before = cluster.cpu();
        double tool = cluster.loadTable(input, app).cpuSeconds();
        return cluster.cpuWhenIdle().minus(before).withTool(tool);
    }

    /** The first half of the turns is warm-up, and is not measured. */
    private void compareReads(Selection selection, RealisticTable data) throws StoppedException {
        SplittableRandom random = new SplittableRandom(1);
        double[] seconds = new double[2];
        for (int turn = -2 * READ_TURNS; turn < 2 * READ_TURNS; turn++) {
            bench.stop().throwIfStopped();
            LargeCluster cluster = (turn & 1) == 0 ? ours : theirs;
            CpuCost before = cluster.cpu();
            selection.read(
                    cluster.table(Entities.APP),
                    data,
                    random.ints(READS_PER_TURN, 0, data.count()).toArray());
            seconds[turn & 1] += turn < 0 ? 0 : cluster.cpu().minus(before).replicaServers();
        }
        bench.report(
                seconds[0] / seconds[1],
                "uncached reads of %s ÷ baseline, replica server's CPU (%.2f s and %.2f s)",
                selection,
                seconds[0],
                seconds[1]);
    }
}
