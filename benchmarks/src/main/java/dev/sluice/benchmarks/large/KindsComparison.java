package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.benchmarks.serving.KvrocksStore;
import dev.sluice.benchmarks.serving.ValkeyStore;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.LocalFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;

/** Compares every one of the {@link TableKinds} with the peers: its load with DuckDB, and its cold reads with Kvrocks. */
record KindsComparison(Workbench bench) {
    private static final int BATCH = 100;
    private static final int TURNS = 30;
    private static final int BATCHES_PER_TURN = 4;
    private static final int WARM_UP_BATCHES = 2_000;
    private static final int TIMEOUT_MS = 60_000;
    private static final int MEBIBYTES = 1024;

    private record Side(Jedis client, Path files) {}

    void loads(RealisticTable data) throws IOException, StoppedException {
        try (LargeCluster cluster = LargeCluster.start(bench, "cluster", 1, 1)) {
            Path export = bench.export(data);
            // The servers' first load also pays for the JIT compiler.
            cluster.loadTable(export, Entities.APP);
            new TableKinds(bench).forEach(data, export, (title, input) -> {
                CpuCost before = cluster.cpuWhenIdle();
                long bytesBefore = cluster.storedBytes();
                double tool = cluster.loadTable(input, "table_" + title.replace(' ', '_'))
                        .cpuSeconds();
                double load = cluster.cpuWhenIdle().minus(before).withTool(tool).all();
                double sort = RealisticTable.sort(
                                bench.duckDb(),
                                input,
                                8,
                                MEBIBYTES,
                                bench.directory().resolve("sorted.parquet"))
                        .cpuSeconds();
                bench.report(load / sort, "%s, load ÷ DuckDB's sort, all CPU (%.1f s and %.1f s)", title, load, sort);
                bench.report(
                        (double) (cluster.storedBytes() - bytesBefore) / Files.size(input),
                        "%s, stored bytes ÷ input",
                        title);
            });
        }
    }

    void reads(RealisticTable data) throws IOException, StoppedException {
        new TableKinds(bench).forEach(data, bench.export(data), (title, input) -> {
            // The CSV file has the rows of the first table.
            if (input.toString().endsWith(".parquet")) {
                compareReads(title, input, data);
            }
        });
    }

    private void compareReads(String title, Path input, Entities data) throws IOException, StoppedException {
        Path peerFiles = Files.createDirectories(bench.directory().resolve("reads/kvrocks"));
        List<String> keys = keysOf(input);
        try (LargeCluster cluster = LargeCluster.start(bench, "reads/cluster", 1, 1);
                KvrocksStore kvrocks = new KvrocksStore(data, peerFiles, MEBIBYTES, bench.stop())) {
            cluster.loadTable(input, Entities.APP);
            int cache = cluster.shrinkCache();
            try (Jedis gateway = new Jedis("127.0.0.1", cluster.startGateway(), TIMEOUT_MS)) {
                copy(keys, gateway, "Kvrocks", kvrocks.port());
                kvrocks.compact();
                compareBytes(title, cluster.storedBytes(), kvrocks, keys, gateway, data);
                kvrocks.resizeCache(cache);
                bench.run(List.of("sync"));
                // These keys have the length of stored keys, and lie between them.
                List<String> missing = keys.stream()
                        .map(key -> key.substring(0, key.length() - 1) + "x")
                        .toList();
                SplittableRandom random = new SplittableRandom(1);
                for (int i = 0; i < WARM_UP_BATCHES; i++) {
                    bench.stop().throwIfStopped();
                    read(gateway, batch(i % 8 == 0 ? keys : missing, random));
                }
                try (Jedis peer = new Jedis("127.0.0.1", kvrocks.port(), TIMEOUT_MS)) {
                    List<Side> sides = List.of(new Side(gateway, cluster.files()), new Side(peer, peerFiles));
                    compare(title + ", all fields", sides, keys);
                    compare(title + ", missing entities", sides, missing);
                }
            }
        }
        new LocalFileSystem().deleteTree(bench.directory().resolve("reads"));
    }

    private List<String> keysOf(Path input) throws IOException, StoppedException {
        return bench.idsOf(input).stream().map(id -> Entities.APP + ":" + id).toList();
    }

    private void compareBytes(
            String title, long ours, KvrocksStore kvrocks, List<String> keys, Jedis gateway, Entities data)
            throws IOException, StoppedException {
        kvrocks.requireCompressed();
        bench.report((double) ours / kvrocks.storedBytes(), "%s, stored bytes ÷ Kvrocks", title);
        try (ValkeyStore valkey = new ValkeyStore(
                data, Files.createDirectories(bench.directory().resolve("reads/valkey")), bench.stop())) {
            long empty = valkey.storedBytes();
            copy(keys, gateway, "Valkey", valkey.port());
            bench.report((double) ours / (valkey.storedBytes() - empty), "%s, stored bytes ÷ Valkey's memory", title);
        }
    }

    private void copy(List<String> keys, Jedis gateway, String name, int port) throws StoppedException {
        bench.progress("copying %,d entities to %s", keys.size(), name);
        try (Jedis peer = new Jedis("127.0.0.1", port, TIMEOUT_MS)) {
            for (int from = 0; from < keys.size(); from += BATCH) {
                bench.stop().throwIfStopped();
                List<String> batch = keys.subList(from, Math.min(keys.size(), from + BATCH));
                List<Map<String, String>> entities = read(gateway, batch);
                try (Pipeline pipeline = peer.pipelined()) {
                    IntStream.range(0, batch.size())
                            .filter(i -> !entities.get(i).isEmpty())
                            .forEach(i -> pipeline.hset(batch.get(i), entities.get(i)));
                }
            }
        }
    }

    private void compare(String title, List<Side> sides, List<String> keys) throws IOException, StoppedException {
        List<Histogram> nanos = List.of(new Histogram(3), new Histogram(3));
        for (int turn = 0; turn < TURNS; turn++) {
            List<List<Map<String, String>>> found = List.of(new ArrayList<>(), new ArrayList<>());
            for (int side = 0; side < 2; side++) {
                bench.evict(sides.get(side).files());
                SplittableRandom random = new SplittableRandom(turn);
                for (int i = 0; i < BATCHES_PER_TURN; i++) {
                    List<String> batch = batch(keys, random);
                    long start = System.nanoTime();
                    found.get(side).addAll(read(sides.get(side).client(), batch));
                    nanos.get(side).recordValue(System.nanoTime() - start);
                }
            }
            if (!found.get(0).equals(found.get(1))) {
                throw new IllegalStateException(title + ": the gateway and Kvrocks returned different rows");
            }
        }
        double oursMs = nanos.get(0).getValueAtPercentile(50) / 1e6;
        double theirsMs = nanos.get(1).getValueAtPercentile(50) / 1e6;
        bench.report(
                oursMs / theirsMs, "%s, cold: gateway's p50 ÷ Kvrocks (%.2f ms and %.2f ms)", title, oursMs, theirsMs);
    }

    private static List<String> batch(List<String> keys, SplittableRandom random) {
        return random.ints(BATCH, 0, keys.size()).mapToObj(keys::get).toList();
    }

    private static List<Map<String, String>> read(Jedis client, List<String> keys) {
        try (Pipeline pipeline = client.pipelined()) {
            List<Response<Map<String, String>>> replies =
                    keys.stream().map(pipeline::hgetAll).toList();
            pipeline.sync();
            return replies.stream().map(Response::get).toList();
        }
    }
}
