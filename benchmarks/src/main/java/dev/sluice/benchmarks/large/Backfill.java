package dev.sluice.benchmarks.large;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.serving.Entities;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;

/** Sets one field of random entities as fast as a store accepts it, and remembers the acknowledged writes. */
final class Backfill {
    static final int PIPELINE = 200;

    private static final int CONNECTIONS = 16;
    private static final int TIMEOUT_MS = 60_000;

    /** Losing the writes of one pipeline would still be noticed. */
    private static final int VERIFIED_ONE_IN = 16;

    private static final byte[] PREFIX = (Entities.APP + ":").getBytes(US_ASCII);
    private static final byte[] VALUE = "0123456789".repeat(10).substring(0, 96).getBytes(US_ASCII);

    private final int port;
    private final RealisticTable data;
    private final int entities;
    private final byte[] field;
    private final byte[] value;
    private final SplittableRandom seeds = new SplittableRandom(1);
    private final BitSet written = new BitSet();
    private final AtomicLong longestNanos = new AtomicLong();

    private Backfill(int port, RealisticTable data, int entities, byte[] field, byte[] value) {
        this.port = port;
        this.data = data;
        this.entities = entities;
        this.field = field;
        this.value = value;
    }

    /** Adds a field. Four in five of the entities are not in the table. */
    static Backfill ofNewField(int port, RealisticTable data) {
        return new Backfill(port, data, 5 * data.count(), "seen".getBytes(US_ASCII), VALUE);
    }

    /** The same with a value of one byte. */
    static Backfill ofNewFlag(int port, RealisticTable data) {
        return new Backfill(port, data, 5 * data.count(), "seen".getBytes(US_ASCII), new byte[] {'1'});
    }

    static Backfill ofLoadedField(int port, RealisticTable data) {
        return new Backfill(port, data, data.count(), data.fields().get(2), VALUE);
    }

    /** Writes while the condition accepts the number of writes so far, and returns that number. A failed write throws. */
    long writeWhile(LongPredicate condition) {
        AtomicLong count = new AtomicLong();
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int i = 0; i < CONNECTIONS; i++) {
            SplittableRandom random = seeds.split();
            writers.add(CompletableFuture.runAsync(
                    () -> {
                        try (Jedis jedis = connect()) {
                            while (condition.test(count.get())) {
                                count.addAndGet(PIPELINE);
                                write(jedis, random.ints(PIPELINE, 0, entities).toArray());
                            }
                        }
                    },
                    writer -> new Thread(writer, "backfill").start()));
        }
        CompletableFuture.allOf(writers.toArray(CompletableFuture<?>[]::new)).join();
        return count.get();
    }

    /** The longest time that a pipeline has taken since the previous call. */
    double takeLongestWaitMs() {
        return (double) longestNanos.getAndSet(0) / 1e6;
    }

    /** Reads a sample of the written entities. */
    void verify() {
        try (Jedis jedis = connect()) {
            int[] sample = written.stream()
                    .filter(entity -> entity % VERIFIED_ONE_IN == 0)
                    .toArray();
            for (int from = 0; from < sample.length; from += PIPELINE) {
                List<Response<byte[]>> values = new ArrayList<>();
                try (Pipeline pipeline = jedis.pipelined()) {
                    for (int i = from; i < Math.min(sample.length, from + PIPELINE); i++) {
                        values.add(pipeline.hget(data.key(PREFIX, sample[i]), field));
                    }
                }
                for (int i = 0; i < values.size(); i++) {
                    if (!Arrays.equals(values.get(i).get(), value)) {
                        throw new IllegalStateException("the write to entity " + sample[from + i] + " is lost");
                    }
                }
            }
        }
    }

    private void write(Jedis jedis, int[] batch) {
        List<Response<Long>> replies = new ArrayList<>();
        long start = System.nanoTime();
        try (Pipeline pipeline = jedis.pipelined()) {
            Arrays.stream(batch).forEach(entity -> replies.add(pipeline.hset(data.key(PREFIX, entity), field, value)));
        }
        longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
        replies.forEach(Response::get); // throws an error reply
        synchronized (written) {
            Arrays.stream(batch).forEach(written::set);
        }
    }

    private Jedis connect() {
        return new Jedis("127.0.0.1", port, TIMEOUT_MS);
    }
}
