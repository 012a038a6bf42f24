package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.load.DailyReport.Memory;
import dev.sluice.benchmarks.load.DailyReport.Pair;
import dev.sluice.benchmarks.measure.MemoryWatch;
import dev.sluice.benchmarks.measure.SizingAdvice;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.shell.fileset.FilesetCommand;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import picocli.CommandLine;

/** The measurements of the daily benchmark. The two sides of each ratio take turns, and alternate in going first. */
final class DailyRun {
    static final int SCALE = 10;

    /** A failover on a busy machine would copy replicas, which is not what is measured. */
    static final Map<String, String> SERVER_OPTIONS = Map.of(
            "meta_server.node_lease_ms", "20s",
            "meta_server.node_grace_ms", "30s",
            "replication.prepare_timeout_ms_for_secondaries", "20s");

    private static final String CHANGES_ONLY = "--changes-only";
    private static final int WRITES_IN_FLIGHT = 256;

    private final Plan plan;
    private final Path directory;
    private final StopSignal stop;
    private final Consumer<String> progress;
    private final Failures failures = new Failures();

    /**
     * @param rows of each export; memory is also measured at {@link #SCALE} times as many
     * @param newerWrites kept by a publish; also the larger history of the memory measurement
     * @param turnMs the length of each measurement of throughput
     */
    record Plan(int rows, int newerWrites, int days, int rounds, long turnMs) {}

    /** The configured memory limits, in bytes. */
    record Limits(long builder, long heap, long cache) {}

    /** The kinds of publish that keep newer writes. */
    enum PauseMode {
        REPLACE,
        MERGE,
        ROLLBACK
    }

    private interface Side {
        double measure() throws IOException, StoppedException;
    }

    DailyRun(Plan plan, Path directory, StopSignal stop, Consumer<String> progress) {
        this.plan = plan;
        this.directory = directory;
        this.stop = stop;
        this.progress = progress;
    }

    Failures failures() {
        return failures;
    }

    /** Returns each day's downloaded bytes with {@code --changes-only} and without. */
    List<Pair> downloads(Cluster cluster) throws IOException, StoppedException {
        DailyApp changes = app(cluster, "changes", plan.rows, 0);
        DailyApp full = app(cluster, "full", plan.rows, 0);
        loadDay(changes, 0, CHANGES_ONLY);
        List<Pair> days = new ArrayList<>();
        for (int number = 1; number <= plan.days; number++) {
            int day = number;
            progress.accept("downloads: day " + day + " of " + plan.days);
            days.add(pair(day, () -> loadDay(changes, day, CHANGES_ONLY), () -> loadDay(full, day)));
        }
        return days;
    }

    private static long loadDay(DailyApp app, int day, String... options) throws IOException, StoppedException {
        app.build(day, DailyRun::runInProcess, options);
        return app.load(app.now()).bytes();
    }

    /** Returns each round's longest write pause with the newer writes and without. */
    List<Pair> pauses(Cluster cluster) throws IOException, StoppedException {
        return Objects.requireNonNull(
                pauses(cluster, List.of(PauseMode.REPLACE)).get(PauseMode.REPLACE));
    }

    Map<PauseMode, List<Pair>> pauses(Cluster cluster, List<PauseMode> modes) throws IOException, StoppedException {
        DailyApp app = app(cluster, "pause", plan.rows, plan.newerWrites);
        app.build(0, DailyRun::runInProcess);
        Map<PauseMode, List<Pair>> pauses = new EnumMap<>(PauseMode.class);
        for (PauseMode mode : modes) {
            pauses.put(
                    mode, rounds("pause of " + mode, () -> pauseMs(app, mode, true), () -> pauseMs(app, mode, false)));
        }
        return pauses;
    }

    /** Each turn writes the rows again, because a write that a load has overwritten is never kept. */
    private double pauseMs(DailyApp app, PauseMode mode, boolean hasNewerWrites) throws IOException, StoppedException {
        DailyApp.AsOf asOf = app.now();
        if (mode == PauseMode.ROLLBACK) {
            // With the same as-of time, the second load would take this generation's place.
            app.load(new DailyApp.AsOf(asOf.time().minusMillis(1), asOf.version()));
            long generation = app.currentGeneration();
            app.load(asOf);
            app.write(hasNewerWrites ? plan.newerWrites : 0);
            return app.rollBack(generation, asOf).pauseMs();
        }
        app.write(hasNewerWrites ? plan.newerWrites : 0);
        // Not measured: flushes those writes, so that neither side has to.
        app.load(asOf);
        return app.load(mode == PauseMode.MERGE ? LoadMode.MERGE : LoadMode.REPLACE, asOf)
                .pauseMs();
    }

    /** Returns each round's writes per second with a write history and without. */
    List<Pair> throughputs(Cluster cluster) throws IOException, StoppedException {
        cluster.createApp("with_history", DailyApp.PARTITIONS, DailyApp.HISTORY);
        cluster.createApp("without_history", DailyApp.PARTITIONS);
        try (SluiceClient client = cluster.clientWithoutRetries()) {
            SplittableRandom random = new SplittableRandom(0);
            Side with = () -> writesPerSecond(client.table("with_history"), random);
            Side without = () -> writesPerSecond(client.table("without_history"), random);
            progress.accept("throughput: warm-up");
            pair(0, with, without);
            return rounds("throughput", with, without);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // completion releases a permit
    private double writesPerSecond(Table table, SplittableRandom random) throws StoppedException {
        Semaphore inFlight = new Semaphore(WRITES_IN_FLIGHT);
        LongAdder acknowledged = new LongAdder();
        long start = System.nanoTime();
        while (System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(plan.turnMs)) {
            stop.throwIfStopped();
            inFlight.acquireUninterruptibly();
            int row = random.nextInt(SCALE * plan.rows);
            table.put(DailyRows.hashKey(row), DailyRows.sortKey(row), DailyRows.value(row, random.nextInt()))
                    .whenComplete((nothing, failure) -> {
                        if (failure == null) {
                            acknowledged.increment();
                        } else {
                            failures.add(failure);
                        }
                        inFlight.release();
                    });
        }
        inFlight.acquireUninterruptibly(WRITES_IN_FLIGHT);
        return acknowledged.sum() * 1e9 / (System.nanoTime() - start);
    }

    /** Runs the builder and each server as a process of its own, and returns their peak resident memory. */
    List<Memory> memory(Limits limits, DailyApp.Launcher launcher) throws IOException, StoppedException {
        Map<String, String> options = new HashMap<>(SERVER_OPTIONS);
        options.put("pegasus.server.rocksdb_block_cache_capacity", Long.toString(limits.cache));
        progress.accept("memory: starting the servers");
        try (Cluster cluster =
                Cluster.startProcesses(directory.resolve("processes"), options, List.of("-Xmx" + limits.heap))) {
            Peaks small = peaks(cluster, 1, limits, launcher);
            Peaks large = peaks(cluster, SCALE, limits, launcher);
            long advised =
                    SizingAdvice.replicaServerMebibytes(limits.heap >> 20, limits.cache >> 20, 2 * DailyApp.PARTITIONS);
            return List.of(
                    new Memory("builder", small.builder, large.builder, limits.builder),
                    new Memory("replica server", small.replica, large.replica, advised << 20),
                    new Memory("meta server", small.meta, large.meta, limits.heap));
        }
    }

    private record Peaks(long builder, long replica, long meta) {}

    /** Loads a first set, and then the next day's changes with newer writes. The servers' peaks are those since their start. */
    private Peaks peaks(Cluster cluster, int scale, Limits limits, DailyApp.Launcher launcher)
            throws IOException, StoppedException {
        int writes = (int) ((long) plan.newerWrites * scale / SCALE);
        progress.accept("memory: " + scale * plan.rows + " rows and " + writes + " newer writes");
        DailyApp app = app(cluster, "memory_" + scale, scale * plan.rows, writes);
        String[] options = {CHANGES_ONLY, "--memory=" + limits.builder};
        long builder = app.build(0, launcher, options);
        app.load(app.now());
        DailyApp.AsOf exported = app.now();
        builder = Math.max(builder, app.build(1, launcher, options));
        app.write(writes);
        app.load(exported);
        long replica = cluster.replicaServerPids().stream()
                .mapToLong(MemoryWatch::peakResidentBytes)
                .max()
                .orElseThrow();
        return new Peaks(builder, replica, MemoryWatch.peakResidentBytes(cluster.metaServerPid()));
    }

    private DailyApp app(Cluster cluster, String name, int rows, int writes) {
        return new DailyApp(cluster, name, new DailyRows(rows, writes), directory, failures, stop);
    }

    private List<Pair> rounds(String figure, Side with, Side without) throws IOException, StoppedException {
        List<Pair> rounds = new ArrayList<>();
        for (int round = 1; round <= plan.rounds; round++) {
            progress.accept(figure + ": round " + round + " of " + plan.rounds);
            rounds.add(pair(round, with, without));
        }
        return rounds;
    }

    private static Pair pair(int round, Side with, Side without) throws IOException, StoppedException {
        if (round % 2 == 0) {
            return new Pair(with.measure(), without.measure());
        }
        double first = without.measure();
        return new Pair(with.measure(), first);
    }

    /** A launcher for builds whose memory is not measured. */
    private static long runInProcess(List<String> arguments) throws IOException {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        int code = new CommandLine(new FilesetCommand())
                .setOut(writer)
                .setErr(writer)
                .execute(arguments.subList(1, arguments.size()).toArray(String[]::new));
        if (code != 0) {
            throw new IOException(String.join(" ", arguments) + " exited with code " + code + ": " + output);
        }
        return 0;
    }
}
