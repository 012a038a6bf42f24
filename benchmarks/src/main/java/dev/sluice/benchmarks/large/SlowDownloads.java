package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.large.SlowStore.Moment;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Measures how far the download of a replace has come when its build ends, how long the rest takes, and reads meanwhile. */
record SlowDownloads(Workbench bench, SlowStore store, RealisticTable data, Path export) {
    private static final int READ_ROUNDS = 5;
    private static final int SLOW_MS = 10;

    /** Unlike a percentile, the number of slow reads does not rise if the same stalls fall into a shorter wait. */
    private record Reads(double buildP99Ms, double waitP99Ms, double slowCount) {}

    private record Night(Moment first, Moment built, Moment end) {
        double waitSeconds() {
            return (end.nanos() - built.nanos()) / 1e9;
        }

        String describe() {
            return Output.text(
                    "%.1f s, at %.1f MB/s after %.1f MB/s during the build",
                    waitSeconds(), end.rateSince(built), built.rateSince(first));
        }
    }

    static void run(Workbench bench, RealisticTable data, @Nullable Path jars) throws IOException, StoppedException {
        try (SlowStore store = new SlowStore(bench.directory(), bench.stop())) {
            SlowDownloads nights = new SlowDownloads(bench, store, data, bench.export(data));
            BaselineComparison.run(bench, jars, store.serverOptions(), nights::compare);
        }
    }

    private void compare(LargeCluster ours, LargeCluster theirs) throws IOException, StoppedException {
        for (LargeCluster cluster : List.of(ours, theirs)) {
            cluster.loadTable(export, Entities.APP);
        }
        for (boolean hasQuota : List.of(false, true)) {
            Night own = replace(ours, hasQuota);
            Night other = replace(theirs, hasQuota);
            bench.report(
                    own.waitSeconds() / other.waitSeconds(),
                    "%s a quota, from the end of the build until visible ÷ baseline (%s; %s)",
                    hasQuota ? "with" : "without",
                    own.describe(),
                    other.describe());
        }
        compareReads(ours, theirs);
    }

    /** Uses further loads, because the readers take CPU time from the build. The app has its quota by now. */
    private void compareReads(LargeCluster ours, LargeCluster theirs) throws IOException, StoppedException {
        List<Reads> own = new ArrayList<>();
        List<Reads> other = new ArrayList<>();
        try (SingleReads ourReaders = new SingleReads(ours.startGateway(), data);
                SingleReads theirReaders = new SingleReads(theirs.startGateway(), data)) {
            ourReaders.warmUp(bench);
            theirReaders.warmUp(bench);
            for (int turn = 0; turn < 2 * READ_ROUNDS; turn++) {
                if ((turn + 1) / 2 % 2 == 0) { // A B B A cancels a drift of the machine's speed
                    own.add(readDuringReplace(ours, ourReaders));
                } else {
                    other.add(readDuringReplace(theirs, theirReaders));
                }
            }
        }
        report("read p99 during the build, in ms,", own, other, Reads::buildP99Ms);
        report("read p99 from then until visible, in ms,", own, other, Reads::waitP99Ms);
        report("reads above " + SLOW_MS + " ms in the whole load", own, other, Reads::slowCount);
    }

    private Reads readDuringReplace(LargeCluster cluster, SingleReads readers) throws IOException, StoppedException {
        long start = System.nanoTime();
        Samples reads = readers.during(Selection.ONE, data.count(), () -> replace(cluster, false));
        long built = store.lastUpload().nanos();
        return new Reads(
                reads.between(start, built).p99Ms(),
                reads.between(built, System.nanoTime()).p99Ms(),
                reads.countSlowerThan(SLOW_MS));
    }

    private void report(String name, List<Reads> own, List<Reads> other, Function<Reads, Double> figure) {
        double ours = Summary.of(own.stream().map(figure).toList()).median();
        double theirs = Summary.of(other.stream().map(figure).toList()).median();
        bench.report(ours / theirs, "%s ÷ baseline (%.1f and %.1f)", name, ours, theirs);
    }

    private Night replace(LargeCluster cluster, boolean hasQuota) throws IOException, StoppedException {
        if (hasQuota) {
            cluster.shell("set_app_envs --app " + Entities.APP + " limits.quota_bytes " + (1L << 40));
        }
        CompletableFuture<Moment> first = store.nextDownload();
        cluster.load(
                export,
                Entities.APP,
                "--hash-key=id",
                "--fields=*",
                "--file-size=2M",
                "--force",
                "--root=" + SlowStore.ROOT,
                "--store-args=" + store.toolArguments());
        return new Night(first.getNow(store.now()), store.lastUpload(), store.now());
    }
}
