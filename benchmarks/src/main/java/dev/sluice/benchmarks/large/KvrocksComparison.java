package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.benchmarks.serving.KvrocksStore;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import redis.clients.jedis.Jedis;

/** Reads from the gateway and from Kvrocks, which have the same table and cache size, and take turns. */
final class KvrocksComparison {
    private static final int BATCH = 100;
    private static final int TURNS = 30;
    /** So few that the files stay mostly cold during a turn. */
    private static final int BATCHES_PER_TURN = 8;

    private static final int WARM_UP_BATCHES = 3_000;
    private static final int TIMEOUT_MS = 60_000;
    static final int LOADING_CACHE_MEBIBYTES = 1024;
    private static final List<Selection> SELECTIONS = List.of(Selection.TWO, Selection.ALL, Selection.MISSING);

    private record Side(Jedis client, Path files) {}

    private final Workbench bench;
    private final RealisticTable data;
    private final SplittableRandom random = new SplittableRandom(3);

    KvrocksComparison(Workbench bench, RealisticTable data) {
        this.bench = bench;
        this.data = data;
    }

    void run() throws IOException, StoppedException {
        Path peerFiles = Files.createDirectories(bench.directory().resolve("kvrocks"));
        try (LargeCluster cluster = LargeCluster.start(bench, "cluster", 1, 1);
                KvrocksStore kvrocks = new KvrocksStore(data, peerFiles, LOADING_CACHE_MEBIBYTES, bench.stop())) {
            Path root = bench.directory().resolve("sets");
            bench.build(bench.export(data), root, 8);
            cluster.load(Workbench.setIn(root), Entities.APP);
            int cache = cluster.shrinkCache();
            bench.progress("loading Kvrocks");
            kvrocks.load();
            kvrocks.resizeCache(cache);
            bench.run(List.of("sync"));
            bench.progress(
                    "%,d entities, a cache of %d MiB: Sluice stores %,d MB, and Kvrocks %,d MB",
                    data.count(), cache, cluster.storedBytes() / 1_000_000, kvrocks.storedBytes() / 1_000_000);
            int port = cluster.startGateway();
            try (Jedis gateway = new Jedis("127.0.0.1", port, TIMEOUT_MS);
                    Jedis peer = new Jedis("127.0.0.1", kvrocks.port(), TIMEOUT_MS)) {
                for (int i = 0; i < WARM_UP_BATCHES; i++) {
                    bench.stop().throwIfStopped();
                    SELECTIONS.get(i % SELECTIONS.size()).read(gateway, data, batch());
                }
                for (boolean isCold : List.of(false, true)) {
                    for (Selection selection : SELECTIONS) {
                        compare(new Side(gateway, cluster.files()), new Side(peer, peerFiles), selection, isCold);
                    }
                }
            }
        }
    }

    private void compare(Side gateway, Side peer, Selection selection, boolean isCold)
            throws IOException, StoppedException {
        Histogram ours = new Histogram(3);
        Histogram theirs = new Histogram(3);
        for (int turn = 0; turn < TURNS; turn++) {
            takeTurn(gateway, selection, isCold, ours);
            takeTurn(peer, selection, isCold, theirs);
        }
        double oursMs = ours.getValueAtPercentile(50) / 1e6;
        double theirsMs = theirs.getValueAtPercentile(50) / 1e6;
        bench.report(
                oursMs / theirsMs,
                "%d entities, %s, %s: gateway's p50 ÷ Kvrocks (%.2f ms and %.2f ms)",
                BATCH,
                selection,
                isCold ? "cold" : "warm",
                oursMs,
                theirsMs);
    }

    private void takeTurn(Side side, Selection selection, boolean isCold, Histogram nanos)
            throws IOException, StoppedException {
        if (isCold) {
            bench.evict(side.files());
        } else {
            bench.cache(side.files());
        }
        for (int i = 0; i < BATCHES_PER_TURN; i++) {
            nanos.recordValue(selection.read(side.client(), data, batch()));
        }
    }

    private int[] batch() {
        return random.ints(BATCH, 0, data.count()).toArray();
    }
}
