package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.OpenLoop;
import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;

/** Many Redis connections that read one entity at a time, at a fixed total rate. Latency counts from each read's scheduled start. */
final class SingleReads implements AutoCloseable {
    static final int CONNECTIONS = 64;
    static final int READS_PER_SECOND = 2_000;
    private static final int WARM_UP_READS = 60_000;
    private static final int TIMEOUT_MS = 60_000;

    private final RealisticTable data;
    private final List<Jedis> clients;
    private final SplittableRandom random = new SplittableRandom(4);

    interface Work {
        void run() throws IOException, StoppedException;
    }

    SingleReads(int port, RealisticTable data) {
        this.data = data;
        clients = Stream.generate(() -> new Jedis("127.0.0.1", port, TIMEOUT_MS))
                .limit(CONNECTIONS)
                .toList();
    }

    /** Mixes all kinds of read, so that no measurement makes the JIT compiler start over. */
    void warmUp(Workbench bench) throws StoppedException {
        for (int i = 0; i < WARM_UP_READS; i++) {
            bench.stop().throwIfStopped();
            // After many misses, a replica needs hundreds of cached reads before it tries its cache first again.
            int entity = i / 10_000 % 2 == 0 ? 0 : random.nextInt(data.count());
            (i % 3 == 0 ? Selection.ALL : Selection.ONE).read(clients.get(i % CONNECTIONS), data, entity);
        }
    }

    /** Reads among the first {@code entities} while the work runs. */
    Samples during(Selection selection, int entities, Work work) throws IOException, StoppedException {
        Samples samples = new Samples();
        AtomicBoolean isOver = new AtomicBoolean();
        List<CompletableFuture<Void>> readers = new ArrayList<>();
        long start = System.nanoTime();
        for (Jedis client : clients) {
            SplittableRandom keys = random.split();
            OpenLoop.Operation read = done -> {
                selection.read(client, data, keys.nextInt(entities));
                done.done(true);
            };
            // Spreads the connections evenly, after a round in which their threads start.
            long first = start + (CONNECTIONS + readers.size()) * 1_000_000_000L / READS_PER_SECOND;
            Runnable reader = () -> {
                LockSupport.parkNanos(first - System.nanoTime());
                new OpenLoop().run(read, (double) READS_PER_SECOND / CONNECTIONS, due -> !isOver.get(), samples);
            };
            readers.add(CompletableFuture.runAsync(reader, task -> new Thread(task).start()));
        }
        try {
            work.run();
        } finally {
            isOver.set(true);
        }
        readers.forEach(CompletableFuture::join);
        return samples;
    }

    @Override
    public void close() {
        clients.forEach(Jedis::close);
    }
}
