package dev.sluice.benchmarks.serving;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Measures all stores with one layout. The stores take turns of a fraction of a second, so a change of the machine's speed affects all. */
final class ServingRun implements AutoCloseable {
    private static final int TURNS_MAX = 12;
    private static final int WARM_UP_FACTOR = 3;
    private static final long PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Several times what any store needs for an entity. */
    private static final long FULL_CACHE_BYTES_PER_ENTITY = 2048;

    private static final int FULL_CACHE_MEBIBYTES_MIN = 64;

    private final Entities data;
    private final int turns;
    private final long turnNanos;
    private final StopSignal stop;
    private final PrintWriter progress;
    private final Map<Subject, Store> stores = new LinkedHashMap<>();
    private final Map<Subject, Figures> figures = new LinkedHashMap<>();

    private final List<String> gatewayRatios = new ArrayList<>();

    /** Each measurement and each client gets new keys, which are the same for all stores. */
    private long seed;

    /** @param seconds how long each store is measured with large batches; other scenarios take a part of that */
    ServingRun(Entities data, double seconds, StopSignal stop, PrintWriter progress) {
        this.data = data;
        this.turns = turnsIn(seconds);
        this.turnNanos = (long) (seconds * 1e9 / turns);
        this.stop = stop;
        this.progress = progress;
    }

    /** A measurement of less than a second has fewer turns, because each turn makes at least one call. */
    static int turnsIn(double seconds) {
        return (int) Math.ceil(TURNS_MAX * Math.min(1, seconds));
    }

    static int smallCacheMebibytes(Entities data) {
        return (int) Math.max(1, Math.round(data.bytes() / 10.0 / (1 << 20)));
    }

    Map<Subject, Figures> run(List<Subject> subjects, @Nullable Path baseline, Path directory)
            throws IOException, StoppedException {
        int fullCache = (int) Math.max(FULL_CACHE_MEBIBYTES_MIN, (FULL_CACHE_BYTES_PER_ENTITY * data.count()) >> 20);
        for (Subject subject : subjects) {
            Output.line(progress, "%s: loading %s", data.layout(), subject.title());
            Store store = subject.start(
                    data, Files.createDirectories(directory.resolve(subject.toString())), fullCache, baseline, stop);
            stores.put(subject, store);
            figures.put(subject, new Figures(store.load()));
            try (Reader reader = new Reader(store, data, 0)) {
                reader.fillCache(stop);
            }
            warmUpJvm(subject);
            figuresOf(subject).setStoredBytes(store.storedBytes());
        }
        measure(subjects, Scenario.THOUSAND, turnNanos);
        measure(subjects, Scenario.HUNDRED, turnNanos / 4);
        measure(subjects, Scenario.ONE, turnNanos / 4);
        measure(subjects, Scenario.ALONE, turnNanos / 3);
        measure(subjects, Scenario.BESIDE_BATCHES, turnNanos / 3);
        if (stores.get(Subject.SLUICE) instanceof SluiceStore sluice && subjects.size() > 1) {
            Output.line(progress, "%s: reading through the Redis gateway", data.layout());
            GatewayComparison gateway =
                    new GatewayComparison(data, turns * turnNanos / 1e9, stop, sluice.startGateway());
            if (stores.get(Subject.BASELINE) instanceof SluiceStore other) {
                gatewayRatios.addAll(gateway.compareLatency(Subject.BASELINE, other.startGateway()));
            }
            for (Subject subject : subjects) {
                if (storeOf(subject) instanceof RedisServer peer) {
                    gatewayRatios.addAll(gateway.compareLatency(subject, peer.port));
                }
            }
            if (!data.hasFields() && stores.get(Subject.KVROCKS) instanceof KvrocksStore kvrocks) {
                gatewayRatios.add(gateway.compareThroughput(kvrocks));
            }
        }
        List<Subject> withCache = new ArrayList<>();
        for (Subject subject : subjects) {
            if (storeOf(subject).resizeCache(smallCacheMebibytes(data))) {
                withCache.add(subject);
                warmUpJvm(subject);
            }
        }
        measure(withCache, Scenario.SMALL_CACHE, turnNanos);
        return figures;
    }

    /** The results of the Redis gateway; empty unless Sluice was measured with another store. */
    List<String> gatewayRatios() {
        return gatewayRatios;
    }

    @Override
    public void close() {
        stores.values().forEach(Store::close);
    }

    /** Mixes the sizes, so that no later scenario makes the compiler start over. */
    private void warmUpJvm(Subject subject) throws StoppedException {
        if (!subject.runsOnJvm()) {
            return;
        }
        try (Reader reader = new Reader(storeOf(subject), data, -1)) {
            for (long end = System.nanoTime() + turnNanos * turns * WARM_UP_FACTOR; System.nanoTime() - end < 0; ) {
                stop.throwIfStopped();
                reader.readRandom(Scenario.THOUSAND.entities());
                for (int i = 0; i < 20; i++) {
                    reader.readRandom(i < 4 ? Scenario.HUNDRED.entities() : 1);
                }
            }
        }
    }

    /** Half as many turns as are measured come first, to warm up the JIT compilers and the caches. */
    private void measure(List<Subject> subjects, Scenario scenario, long nanos) throws StoppedException {
        Output.line(progress, "%s: reading %s", data.layout(), scenario);
        List<Reader> readers = new ArrayList<>();
        List<Reader> neighbors = new ArrayList<>();
        seed += 2;
        try {
            for (Subject subject : subjects) {
                readers.add(new Reader(storeOf(subject), data, seed));
                if (scenario == Scenario.BESIDE_BATCHES) {
                    neighbors.add(new Reader(storeOf(subject), data, seed + 1));
                }
            }
            for (int turn = -turns / 2; turn < turns; turn++) {
                for (int i = 0; i < subjects.size(); i++) {
                    stop.throwIfStopped();
                    Store store = storeOf(subjects.get(i));
                    Reader reader = readers.get(i);
                    Figures.Reads reads = turn < 0
                            ? new Figures.Reads()
                            : figuresOf(subjects.get(i)).of(scenario);
                    Runnable work = () -> takeTurn(store, reader, scenario, nanos, reads);
                    if (neighbors.isEmpty()) {
                        work.run();
                    } else {
                        runBesideBatches(neighbors.get(i), work);
                    }
                }
            }
        } finally {
            readers.forEach(Reader::close);
            neighbors.forEach(Reader::close);
        }
    }

    private static void takeTurn(Store store, Reader reader, Scenario scenario, long nanos, Figures.Reads reads) {
        long cpuBefore = cpuNanos(store.pids());
        long end = System.nanoTime() + nanos;
        do {
            if (scenario.isPaced()) {
                LockSupport.parkNanos(PACE_NANOS);
            }
            reads.add(reader.readRandom(scenario.entities()));
        } while (System.nanoTime() - end < 0);
        reads.addServerCpu(cpuNanos(store.pids()) - cpuBefore);
    }

    private static void runBesideBatches(Reader neighbor, Runnable work) {
        AtomicBoolean isDone = new AtomicBoolean();
        CompletableFuture<Void> batches = CompletableFuture.runAsync(
                () -> {
                    while (!isDone.get()) {
                        neighbor.readRandom(Scenario.THOUSAND.entities());
                    }
                },
                task -> new Thread(task).start());
        try {
            work.run();
        } finally {
            isDone.set(true);
            batches.join();
        }
    }

    static long cpuNanos(List<Long> pids) {
        return pids.stream()
                .flatMap(pid ->
                        ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration()).stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }

    private Store storeOf(Subject subject) {
        return Objects.requireNonNull(stores.get(subject));
    }

    private Figures figuresOf(Subject subject) {
        return Objects.requireNonNull(figures.get(subject));
    }
}
