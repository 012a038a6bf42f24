package dev.sluice.benchmarks.large;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.measure.OpenLoop;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.benchmarks.tls.ProductionSettings;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;

/** Single reads and writes at a fixed rate, through the gateway of a cluster with the production guide's settings. */
final class ProductionTraffic implements AutoCloseable {
    private static final int READERS = 20;
    private static final int WRITERS = 4;
    private static final int CONNECTIONS = READERS + WRITERS;

    /** Of each connection, which makes 500 reads and 100 writes per second. */
    private static final int PER_SECOND = 25;

    private static final int WARM_UP_SECONDS = 90;
    private static final int TURNS = 5;
    private static final int TURN_SECONDS = 3;
    private static final byte[] PREFIX = (Entities.APP + ":").getBytes(US_ASCII);

    private final Workbench bench;
    private final LargeCluster cluster;
    private final RealisticTable data;
    private final List<Connection> connections;
    private final Samples reads = new Samples();
    private final Samples writes = new Samples();
    private final List<Double> cores = new ArrayList<>();
    private final List<Double> coresWithoutWrites = new ArrayList<>();
    private long startNanos;

    private ProductionTraffic(Workbench bench, LargeCluster cluster, RealisticTable data, Path export)
            throws IOException, StoppedException {
        this.bench = bench;
        this.cluster = cluster;
        this.data = data;
        cluster.loadTable(export, Entities.APP);
        int port = cluster.startGateway();
        connections = IntStream.range(0, CONNECTIONS)
                .mapToObj(seed -> new Connection(
                        new Jedis("127.0.0.1", port, ProductionSettings.REDIS_CLIENT), new SplittableRandom(seed)))
                .toList();
    }

    private record Connection(Jedis client, SplittableRandom random) {}

    static void run(Workbench bench, RealisticTable data, LargeCluster cluster) throws IOException, StoppedException {
        try (ProductionTraffic own = new ProductionTraffic(bench, cluster, data, bench.export(data))) {
            measure(List.of(own));
            own.figures().forEach((name, figure) -> bench.report(figure, "production, %s", name));
        }
    }

    static void compare(Workbench bench, RealisticTable data, LargeCluster ours, LargeCluster theirs)
            throws IOException, StoppedException {
        Path export = bench.export(data);
        try (ProductionTraffic own = new ProductionTraffic(bench, ours, data, export);
                ProductionTraffic other = new ProductionTraffic(bench, theirs, data, export)) {
            measure(List.of(own, other));
            own.figures().forEach((name, figure) -> {
                double base = Objects.requireNonNull(other.figures().get(name));
                bench.report(figure / base, "production, %s ÷ baseline (%.2f and %.2f)", name, figure, base);
            });
        }
    }

    private static void measure(List<ProductionTraffic> sides) throws IOException, StoppedException {
        for (ProductionTraffic side : sides) {
            side.warmUp();
        }
        for (int turn = 1; turn <= TURNS; turn++) {
            for (ProductionTraffic side : sides) {
                side.bench.progress("turn %d of %d", turn, TURNS);
                side.cores.add(side.serve(TURN_SECONDS, side.reads, true));
                side.coresWithoutWrites.add(side.serve(1, new Samples(), false));
            }
        }
    }

    private void warmUp() throws IOException, StoppedException {
        bench.progress("warming up for %d s", WARM_UP_SECONDS);
        // Short turns, so that a backlog of the new JVMs does not accumulate.
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(WARM_UP_SECONDS);
        while (System.nanoTime() - end < 0) {
            var unusedCores = serve(1, reads, true);
        }
        cluster.deprioritizeCompilers();
        startNanos = System.nanoTime();
    }

    /** Returns the cores that the gateway and the replica servers used. */
    private double serve(int seconds, Samples readSamples, boolean withWrites) throws StoppedException {
        double before = cluster.servingCpuSeconds();
        long period = TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
        long start = System.nanoTime() + period;
        inParallel(CONNECTIONS, index -> {
            boolean isWriter = index % (CONNECTIONS / WRITERS) == 0;
            if (isWriter && !withWrites) {
                return;
            }
            OpenLoop.Operation operation = done -> {
                if (isWriter) {
                    write(connections.get(index));
                } else {
                    read(connections.get(index));
                }
                done.done(true);
            };
            // Spreads the connections evenly over the period.
            LockSupport.parkNanos(start + index * period / CONNECTIONS - System.nanoTime());
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            new OpenLoop().run(operation, PER_SECOND, due -> due - end < 0, isWriter ? writes : readSamples);
        });
        return (cluster.servingCpuSeconds() - before) / seconds;
    }

    private void read(Connection connection) {
        Selection.ONE.read(connection.client(), data, connection.random().nextInt(data.count()));
    }

    /** Gives a new value to a field that the reads do not verify. */
    private void write(Connection connection) {
        int entity = connection.random().nextInt(data.count());
        byte[] value = Integer.toString(connection.random().nextInt()).getBytes(US_ASCII);
        if (connection.client().hset(data.key(PREFIX, entity), data.fields().get(0), value) != 0) {
            throw new IllegalStateException("HSET did not find the loaded field of entity " + entity);
        }
    }

    private void inParallel(int threads, IntConsumer work) throws StoppedException {
        CompletableFuture.allOf(IntStream.range(0, threads)
                        .mapToObj(index ->
                                CompletableFuture.runAsync(() -> work.accept(index), task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        bench.stop().throwIfStopped();
    }

    private Map<String, Double> figures() {
        Samples.Figures read = reads.between(startNanos, System.nanoTime());
        Samples.Figures write = writes.between(startNanos, System.nanoTime());
        double all = Summary.of(cores).median();
        double reading = Summary.of(coresWithoutWrites).median();
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("read p50 ms", read.p50Ms());
        figures.put("read p99 ms", read.p99Ms());
        figures.put("write p50 ms", write.p50Ms());
        figures.put("write p99 ms", write.p99Ms());
        figures.put("cores", all);
        figures.put("CPU ms per read", reading * 1e3 / (READERS * PER_SECOND));
        figures.put("CPU ms per write", (all - reading) * 1e3 / (WRITERS * PER_SECOND));
        return figures;
    }

    @Override
    public void close() {
        connections.forEach(connection -> connection.client().close());
    }
}
