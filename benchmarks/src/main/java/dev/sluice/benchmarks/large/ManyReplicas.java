package dev.sluice.benchmarks.large;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.measure.MemoryWatch;
import dev.sluice.benchmarks.measure.SizingAdvice;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.client.Table;
import dev.sluice.replica.disk.FileDescriptorBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Measures a server with 512 replicas: at rest, with batches that span them, and its memory under reads, writes and loads. */
final class ManyReplicas {
    private static final int MANY = 512;
    private static final int FEW = 8;
    private static final int BATCH = 1_000;
    private static final int WARM_UP_BATCHES = 600;
    private static final int BATCHES = 300;
    /** Until the JIT compiler has finished with the code of idle replicas. */
    private static final int SETTLING_MS = 100_000;

    private static final int IDLE_MS = 30_000;
    private static final int BUSY_LOADS = 3;
    /** Leaves the loads a share of the cores. */
    private static final long BUSY_PAUSE_NANOS = 200_000_000;
    /** The memtables of so many written replicas need more than the small cache. */
    private static final int BUSY_CACHE_MEBIBYTES = 256;

    private static final int HEAP_MEBIBYTES = 1024;

    private final Workbench bench;
    private final RealisticTable data;
    private final SplittableRandom random = new SplittableRandom(4);

    ManyReplicas(Workbench bench, RealisticTable data) {
        this.bench = bench;
        this.data = data;
    }

    void run() throws IOException, StoppedException {
        int servers =
                (int) Math.ceil((double) MANY / FileDescriptorBudget.ofProcess().replicasMax());
        if (servers > 1) {
            bench.progress(
                    "the open file limit (ulimit -n) is too low for %d replicas: %d servers share them", MANY, servers);
        }
        Path export = bench.export(data);
        Path root = bench.directory().resolve("sets");
        bench.build(export, root, MANY);
        try (LargeCluster many = LargeCluster.start(bench, "many", servers, 1)) {
            many.load(Workbench.setIn(root), Entities.APP);
            many.shrinkCache();
            try (LargeCluster few = LargeCluster.start(bench, "few", servers, 1)) {
                few.load(export, Entities.APP, "--hash-key=id", "--fields=*", "--partitions=" + FEW);
                few.shrinkCache();
                compareBatches(many.table(Entities.APP), few.table(Entities.APP));
            }
            measureIdle(many);
            many.restartWithCache(BUSY_CACHE_MEBIBYTES);
            keepBusy(many, root);
            double advised =
                    (double) SizingAdvice.replicaServerMebibytes(HEAP_MEBIBYTES, BUSY_CACHE_MEBIBYTES, MANY / servers);
            long peak = many.pids().stream()
                            .mapToLong(MemoryWatch::peakResidentBytes)
                            .max()
                            .orElseThrow()
                    >> 20;
            bench.report(
                    peak / advised,
                    "peak resident memory under reads, writes and loads ÷ the sizing advice (%,d MiB and %,.0f MiB)",
                    peak,
                    advised);
        }
    }

    private void compareBatches(Table many, Table few) throws StoppedException {
        Histogram manyNanos = new Histogram(3);
        Histogram fewNanos = new Histogram(3);
        for (int i = -WARM_UP_BATCHES; i < BATCHES; i++) {
            bench.stop().throwIfStopped();
            if (i == 0) {
                manyNanos.reset();
                fewNanos.reset();
            }
            manyNanos.recordValue(Selection.TWO.read(many, data, batch()));
            fewNanos.recordValue(Selection.TWO.read(few, data, batch()));
        }
        double manyMs = manyNanos.getValueAtPercentile(50) / 1e6;
        double fewMs = fewNanos.getValueAtPercentile(50) / 1e6;
        bench.report(
                manyMs / fewMs,
                "p50 of %,d entities on %d partitions ÷ on %d (%.2f ms and %.2f ms)",
                BATCH,
                MANY,
                FEW,
                manyMs,
                fewMs);
    }

    private void measureIdle(LargeCluster cluster) throws IOException, StoppedException {
        bench.progress("leaving the server idle for two minutes");
        bench.stop().sleep(SETTLING_MS);
        long cpuMs = cpuMs(cluster);
        long bytes = cluster.io("rchar");
        bench.stop().sleep(IDLE_MS);
        bench.report((double) (cpuMs(cluster) - cpuMs) / IDLE_MS, "cores that %d idle replicas use", MANY);
        bench.report((cluster.io("rchar") - bytes) / 1e3 / IDLE_MS, "MB/s that they read");
    }

    /** Loads the same rows again and again, while one client reads them and writes other entities. */
    private void keepBusy(LargeCluster cluster, Path root) throws IOException, StoppedException {
        Table table = cluster.table(Entities.APP);
        AtomicBoolean isOver = new AtomicBoolean();
        CompletableFuture<Void> client = CompletableFuture.runAsync(
                () -> {
                    while (!isOver.get()) {
                        LockSupport.parkNanos(BUSY_PAUSE_NANOS);
                        Selection.ALL.read(table, data, batch());
                        IntStream.of(batch())
                                .mapToObj(entity -> table.put(
                                        data.missingKey(new byte[0], entity), "note".getBytes(US_ASCII), new byte[200]))
                                .toList()
                                .forEach(ClientException::await);
                    }
                },
                task -> new Thread(task).start());
        try {
            for (int i = 0; i < BUSY_LOADS; i++) {
                Path copy = bench.directory().resolve("sets-" + i);
                bench.run(List.of("cp", "-rl", root.toString(), copy.toString()));
                cluster.load(Workbench.setIn(copy), Entities.APP);
            }
        } finally {
            isOver.set(true);
        }
        client.join();
    }

    private static long cpuMs(LargeCluster cluster) {
        return cluster.pids().stream()
                .mapToLong(pid -> ProcessHandle.of(pid)
                        .flatMap(process -> process.info().totalCpuDuration())
                        .orElseThrow()
                        .toMillis())
                .sum();
    }

    private int[] batch() {
        return random.ints(BATCH, 0, data.count()).toArray();
    }
}
