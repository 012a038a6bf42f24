package dev.sluice.benchmarks.load;

import dev.sluice.bulkload.build.BuildException;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.LoadSource;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Daily loads into one app for each mode, under client traffic. The live data stays the same size, so any growth is the cluster's:
 * {@code merge} and {@code replace} load the same keys with new values. {@code behind} cannot overwrite rows, so it loads new keys
 * that expire after three days.
 */
final class MonthRun {
    static final List<LoadMode> MODES = List.of(LoadMode.MERGE, LoadMode.REPLACE, LoadMode.BEHIND);

    private static final int BEHIND_TTL_DAYS = 3;
    private static final int BEHIND_TTL_SECONDS_MIN = 15;
    private static final int WRITTEN_VALUE_BYTES = 100;
    private static final long LOAD_POLL_MS = 20;

    private final Plan plan;
    private final Path directory;
    private final StopSignal stop;

    /**
     * @param rows of the set that every app loads before the first day
     * @param overrides options of the servers
     */
    record Plan(
            int days,
            int daySeconds,
            LoadRows rows,
            int partitions,
            ForegroundTraffic.Rates rates,
            Map<String, String> overrides) {}

    /** The state of one app during one simulated day. */
    private static final class AppDay {
        final LoadMode mode;
        final int appId;
        final BuiltSet set;
        final ForegroundTraffic clients;
        double loadSeconds;

        AppDay(LoadMode mode, int appId, BuiltSet set, ForegroundTraffic clients) {
            this.mode = mode;
            this.appId = appId;
            this.set = set;
            this.clients = clients;
        }
    }

    MonthRun(Plan plan, Path directory, StopSignal stop) {
        this.plan = plan;
        this.directory = directory;
        this.stop = stop;
    }

    static String appName(LoadMode mode) {
        return mode.name().toLowerCase(Locale.ROOT);
    }

    MonthReport run(Consumer<MonthDay> onDay) throws IOException, BuildException, StoppedException {
        List<MonthDay> days = new ArrayList<>();
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), serverOptions());
                SluiceClient client = cluster.clientWithoutRetries()) {
            Map<LoadMode, Integer> appIds = new EnumMap<>(LoadMode.class);
            for (LoadMode mode : MODES) {
                Map<String, String> envs =
                        mode == LoadMode.BEHIND ? Map.of("rocksdb.allow_ingest_behind", "true") : Map.of();
                appIds.put(mode, cluster.createApp(appName(mode), plan.partitions, envs));
                load(cluster, mode, build(mode, 0), System.nanoTime());
            }
            for (int number = 1; number <= plan.days; number++) {
                MonthDay day = runDay(cluster, client, appIds, number);
                days.add(day);
                onDay.accept(day);
            }
        }
        return new MonthReport(days);
    }

    /** Shortens the periodic maintenance intervals, so that maintenance runs several times in a simulated day. */
    private Map<String, String> serverOptions() {
        String often = Integer.toString(Math.max(1, plan.daySeconds / 2));
        Map<String, String> options = new HashMap<>(Map.of(
                "replication.checkpoint_interval_seconds",
                often,
                "replication.expired_rows_interval_seconds",
                often,
                "replication.expired_rows_keep_seconds",
                "0",
                "replication.expired_rows_walked_per_second_max",
                "1000000",
                // A failover on a busy machine would copy replicas, which is not what is measured.
                "meta_server.node_lease_ms",
                "20s",
                "meta_server.node_grace_ms",
                "30s",
                "replication.prepare_timeout_ms_for_secondaries",
                "20s"));
        options.putAll(plan.overrides);
        return options;
    }

    private MonthDay runDay(Cluster cluster, SluiceClient client, Map<LoadMode, Integer> appIds, int number)
            throws IOException, BuildException, StoppedException {
        long start = System.nanoTime();
        List<AppDay> apps = new ArrayList<>();
        PeakSampler.Peaks peaks;
        try (PeakSampler sampler = new PeakSampler(cluster, appIds.values())) {
            for (Map.Entry<LoadMode, Integer> app : appIds.entrySet()) {
                LoadMode mode = app.getKey();
                ForegroundTraffic clients = new ForegroundTraffic(
                        client.table(appName(mode)), plan.rates, WRITTEN_VALUE_BYTES, number, readable(mode, number));
                apps.add(new AppDay(mode, app.getValue(), build(mode, number), clients));
            }
            apps.forEach(app -> app.clients.start());
            for (AppDay app : apps) {
                app.loadSeconds = load(cluster, app.mode, app.set, start);
            }
            long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            stop.sleep(Math.max(0, TimeUnit.SECONDS.toMillis(plan.daySeconds) - elapsedMs));
            peaks = sampler.peaks();
        } finally {
            apps.forEach(app -> app.clients.close());
        }
        long end = System.nanoTime();
        Map<LoadMode, MonthDay.App> figures = new EnumMap<>(LoadMode.class);
        for (AppDay app : apps) {
            Failures failures = app.clients.failures();
            figures.put(
                    app.mode,
                    new MonthDay.App(
                            Objects.requireNonNull(peaks.apps().get(app.appId)),
                            app.loadSeconds,
                            app.clients.reads().between(start, end).p99Ms(),
                            failures.rejected() + failures.failed(),
                            failures.wrong()));
        }
        // Release the clients' latency samples, so that they do not count as live heap.
        apps.clear();
        return new MonthDay(number, (end - start) / 1e9, peaks.total(), peaks.openFiles(), liveHeapBytes(), figures);
    }

    /** Day 0 is the load before the first day. */
    private LoadRows rows(LoadMode mode, int day) {
        LoadRows base = plan.rows;
        if (mode != LoadMode.BEHIND || day == 0) {
            return base.withSeed(day);
        }
        long ttlSeconds = Math.max(BEHIND_TTL_SECONDS_MIN, (long) BEHIND_TTL_DAYS * plan.daySeconds);
        return new LoadRows(base.rows(), base.valueBytes(), day, day * base.rows(), ttlSeconds);
    }

    /** The sets whose values a read may return on that day. */
    private List<LoadRows> readable(LoadMode mode, int day) {
        return mode == LoadMode.BEHIND ? List.of(rows(mode, 0)) : List.of(rows(mode, day - 1), rows(mode, day));
    }

    private BuiltSet build(LoadMode mode, int day) throws IOException, BuildException, StoppedException {
        return BuiltSet.build(
                rows(mode, day),
                directory.resolve(appName(mode) + "-" + day),
                directory.resolve("build"),
                appName(mode),
                plan.partitions,
                SstOptions.DEFAULTS,
                stop);
    }

    /**
     * Loads and then deletes the set; returns the seconds until the load succeeded.
     *
     * @param builtNanos a time before the set was built, from which the TTL of its rows counts
     */
    private double load(Cluster cluster, LoadMode mode, BuiltSet set, long builtNanos)
            throws IOException, StoppedException {
        LoadSource source = new LoadSource(
                set.app(), set.cluster(), OneboxLayout.PROVIDER, set.root().toString(), mode);
        TimedLoad load = TimedLoad.run(
                "Loading " + set.root().getFileName(),
                cluster.admin(),
                source,
                set.bytes() * Cluster.REPLICAS,
                LOAD_POLL_MS,
                stop);
        requireVisible(cluster, set, builtNanos);
        new LocalFileSystem().deleteTree(set.root());
        return load.seconds();
    }

    private static void requireVisible(Cluster cluster, BuiltSet set, long builtNanos) {
        LoadRows rows = set.rows();
        long row = rows.first() + rows.rows() - 1;
        byte[] found = cluster.table(set.app())
                .get(LoadRows.hashKey(row), LoadRows.sortKey())
                .join()
                .orElse(null);
        // Expiry times are whole seconds.
        long ageSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - builtNanos) + 1;
        boolean hasExpired = found == null && rows.ttlSeconds() > 0 && ageSeconds >= rows.ttlSeconds();
        if (!hasExpired && !Arrays.equals(found, rows.value(row))) {
            throw new IllegalStateException(
                    "row " + row + " of app '" + set.app() + "' does not have the loaded value");
        }
    }

    private static long liveHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum();
    }
}
