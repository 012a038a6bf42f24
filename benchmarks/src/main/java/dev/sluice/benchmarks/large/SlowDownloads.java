package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.large.SlowStore.Moment;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Measures how far the download of a replace has come when its build ends, and how long the rest takes. */
record SlowDownloads(Workbench bench, SlowStore store, Path export) {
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
            SlowDownloads nights = new SlowDownloads(bench, store, bench.export(data));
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
