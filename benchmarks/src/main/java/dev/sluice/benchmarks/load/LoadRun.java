package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.load.LoadResult.ForegroundFigures;
import dev.sluice.benchmarks.load.LoadResult.Time;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.LoadSource;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.dist.demo.ReplicaDigests;
import dev.sluice.dist.onebox.OneboxLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs one round of one load scenario on a fresh cluster. */
final class LoadRun {
    private static final int ROWS_READ_BACK_MAX = 2_000;
    private static final long WARM_UP_MS = 5_000;

    /** As in {@code sluice load}. More frequent queries would delay the client traffic. */
    private static final long FOREGROUND_POLL_MS = 100;

    private static final long AFTER_PUBLISH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Settings settings;
    private final BuiltSet set;
    private final BuiltSet older;
    private final Consumer<String> say;
    private final StopSignal stop;

    /**
     * Settings shared by all scenarios.
     *
     * @param directory the parent directory for clusters
     * @param servers server options by {@code section.name}
     * @param quietMs how long foreground traffic is measured before the load
     * @param afterMs how long it is measured after the load
     */
    record Settings(
            Path directory,
            int partitions,
            Map<String, String> servers,
            ForegroundTraffic.Rates rates,
            long quietMs,
            long afterMs,
            long seed) {}

    /**
     * @param set the set to load
     * @param older the same keys with other values, preloaded in scenarios with existing rows
     * @param say receives a message for each verification failure
     */
    LoadRun(Settings settings, BuiltSet set, BuiltSet older, Consumer<String> say, StopSignal stop) {
        this.settings = settings;
        this.set = set;
        this.older = older;
        this.say = say;
        this.stop = stop;
    }

    LoadResult.Round run(LoadCase loadCase) throws IOException, StoppedException {
        Map<String, String> options = new HashMap<>(settings.servers());
        options.putAll(loadCase.transfer().settings());
        try (Cluster cluster = Cluster.start(settings.directory().resolve("cluster"), options)) {
            int appId = cluster.createApp(set.app(), settings.partitions());
            boolean isOver = loadCase.into() == LoadCase.Into.EXISTING;
            if (isOver) {
                load(loadCase, cluster, older, "Loading the initial rows");
            }
            if (!loadCase.hasForeground()) {
                return finish(
                        loadCase,
                        cluster,
                        appId,
                        load(loadCase, cluster, set, "Loading " + loadCase.name()),
                        null,
                        null);
            }
            try (SluiceClient client = cluster.clientWithoutRetries();
                    ForegroundTraffic foreground = new ForegroundTraffic(
                            client.table(set.app()),
                            settings.rates(),
                            set.rows().valueBytes(),
                            settings.seed(),
                            isOver ? List.of(older.rows(), set.rows()) : null)) {
                foreground.prepare(cluster.table(set.app()));
                foreground.start();
                stop.sleep(WARM_UP_MS);
                long quietFrom = System.nanoTime();
                stop.sleep(settings.quietMs());
                TimedLoad measured = load(loadCase, cluster, set, "Loading " + loadCase.name());
                stop.sleep(settings.afterMs());
                foreground.close();
                return finish(loadCase, cluster, appId, measured, foreground, figures(foreground, measured, quietFrom));
            }
        }
    }

    private TimedLoad load(LoadCase loadCase, Cluster cluster, BuiltSet what, String title) throws StoppedException {
        LoadSource source = loadCase.mode()
                .source(
                        what.app(),
                        what.cluster(),
                        OneboxLayout.PROVIDER,
                        what.root().toString());
        long bytes = what.bytes() * Cluster.REPLICAS;
        return loadCase.hasForeground()
                ? TimedLoad.run(title, cluster.admin(), source, bytes, FOREGROUND_POLL_MS, stop)
                : TimedLoad.run(title, cluster.admin(), source, bytes, stop);
    }

    private LoadResult.Round finish(
            LoadCase loadCase,
            Cluster cluster,
            int appId,
            TimedLoad measured,
            @Nullable ForegroundTraffic foreground,
            @Nullable ForegroundFigures figures)
            throws IOException, StoppedException {
        boolean isReplaced = loadCase.mode() == LoadCase.Mode.REPLACE;
        long wrong = wrongRows(cluster, appId, foreground, isReplaced ? measured.succeededNanos() : null);
        RollbackMeasurement rollback = null;
        if (isReplaced && foreground == null) {
            rollback = RollbackMeasurement.run(cluster, set.app(), appId, stop);
            wrong += wrongRowsOf(older, cluster);
        }
        return new LoadResult.Round(measured.seconds(), wrong, rollback, figures);
    }

    private static ForegroundFigures figures(ForegroundTraffic foreground, TimedLoad load, long quietFrom) {
        long end = System.nanoTime();
        Failures failures = foreground.failures();
        return new ForegroundFigures(
                byTime(foreground.reads(), load, quietFrom, end),
                byTime(foreground.writes(), load, quietFrom, end),
                foreground
                        .writes()
                        .between(load.unpublishedNanos(), load.succeededNanos() + AFTER_PUBLISH_NANOS)
                        .maxMs(),
                failures.rejected(),
                failures.failed(),
                failures.wrong(),
                failures.counts());
    }

    private static Map<Time, Samples.Figures> byTime(Samples samples, TimedLoad load, long quietFrom, long end) {
        Map<Time, Samples.Figures> figures = new EnumMap<>(Time.class);
        figures.put(Time.QUIET, samples.between(quietFrom, load.startNanos()));
        figures.put(Time.DURING, samples.between(load.startNanos(), load.succeededNanos()));
        figures.put(Time.AFTER, samples.between(load.succeededNanos(), end));
        return figures;
    }

    /** Compares all replicas by digest, then reads back a sample of the set's rows and all foreground rows. */
    private long wrongRows(
            Cluster cluster, int appId, @Nullable ForegroundTraffic foreground, @Nullable Long replacedNanos) {
        long wrong = 0;
        ReplicaDigests digests =
                ReplicaDigests.of(cluster.admin(), cluster.replicaServers(), appId, settings.partitions());
        List<String> faults = digests.faults(Cluster.REPLICAS);
        faults.forEach(say);
        wrong += faults.size();
        ForegroundTraffic.OwnRows own = foreground == null
                ? ForegroundTraffic.OwnRows.NONE
                : foreground.readOwnRows(cluster.table(set.app()), replacedNanos);
        long expected = set.rows().rows() + own.visible();
        if (digests.rows() != expected) {
            say.accept("the replicas hold " + digests.rows() + " rows, expected " + expected);
            wrong += Math.abs(digests.rows() - expected);
        }
        wrong += wrongRowsOf(set, cluster);
        if (own.wrong() > 0) {
            say.accept(own.wrong() + " rows written by the client traffic do not have their last written value");
        }
        wrong += own.wrong();
        return wrong;
    }

    private long wrongRowsOf(BuiltSet loaded, Cluster cluster) {
        Table table = cluster.table(loaded.app());
        SplittableRandom random = new SplittableRandom(settings.seed());
        long wrong = 0;
        for (int i = 0; i < ROWS_READ_BACK_MAX; i++) {
            long row = random.nextLong(loaded.rows().rows());
            byte[] found =
                    table.get(LoadRows.hashKey(row), LoadRows.sortKey()).join().orElse(new byte[0]);
            wrong += Arrays.equals(found, loaded.rows().value(row)) ? 0 : 1;
        }
        if (wrong > 0) {
            say.accept(wrong + " of " + ROWS_READ_BACK_MAX + " rows of the set that were read back are wrong");
        }
        return wrong;
    }
}
