package dev.sluice.integration.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.linearizability.History;
import dev.sluice.integration.linearizability.Operation;
import dev.sluice.integration.redis.RespClient.Value;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that reads, increments, swaps and deletes one field of a few keys, and records what it sees.
 *
 * @param reconnects whether it instead pipelines a read and a write, and resends them on a new connection after a short timeout
 */
record ConcurrentWriter(int port, String app, long seed, boolean reconnects, History history, AtomicLong clock) {
    static final int KEYS = 8;
    private static final int TIMEOUT_MS = 1_000;

    void runWhile(BooleanSupplier condition) {
        Random random = new Random(seed);
        try (RespClient redis = new RespClient(port)) {
            while (condition.getAsBoolean()) {
                String key = app + ":" + random.nextInt(KEYS);
                if (reconnects) {
                    setUntilAnswered(key);
                } else {
                    operate(redis, key, random.nextInt(8));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each attempt has its own value, so that the history shows which one took effect. None may do so after the last is answered. */
    private void setUntilAnswered(String key) throws IOException {
        List<Long> attempts = new ArrayList<>();
        Value reply = null;
        while (reply == null || reply.type() == '-') {
            long begunAt = clock.incrementAndGet();
            attempts.add(begunAt);
            try (RespClient redis = new RespClient(port)) {
                redis.setTimeoutMs(TIMEOUT_MS);
                reply = redis.pipeline(List.of(
                                List.of("HGET", key, "version"), List.of("HSET", key, "version", begunAt + "000")))
                        .get(1);
            } catch (SocketTimeoutException e) {
                reply = null;
            }
        }
        // An attempt that was not applied is equivalent to one that the last has overwritten at once.
        long endedAt = clock.incrementAndGet();
        attempts.forEach(begunAt -> history.add(
                key, new Operation("client " + seed, new Operation.Put(begunAt + "000"), begunAt, endedAt)));
    }

    private void operate(RespClient redis, String key, int choice) throws IOException {
        long begunAt = clock.incrementAndGet();
        List<String> get = List.of("HGET", key, "version");
        Value reply;
        Operation.Kind kind;
        if (choice < 2) {
            reply = redis.pipeline(List.of(get)).get(0);
            kind = new Operation.Get(valueOf(reply));
        } else if (choice < 6) {
            reply = redis.call("HINCRBY", key, "version", "1");
            kind = new Operation.Incr(1, reply.type() == ':' ? Long.parseLong(reply.text()) : 0);
        } else {
            String value = choice == 6 ? null : begunAt + "000";
            List<String> write = value == null ? List.of("DEL", key) : List.of("HSET", key, "version", value);
            reply = redis.pipeline(List.of(List.of("MULTI"), get, write, List.of("EXEC")))
                    .get(3)
                    .elements()
                    .get(0);
            kind = reply.type() == '-'
                    ? new Operation.Put(value)
                    : new Operation.CheckAndSet(valueOf(reply), value, true);
        }
        if (reply.type() != '-' || reply.text().startsWith("ERR unknown outcome")) {
            history.add(
                    key,
                    new Operation(
                            "client " + seed,
                            kind,
                            begunAt,
                            reply.type() == '-' ? Operation.NEVER : clock.incrementAndGet()));
        } else {
            assertThat(reply.text()).startsWith("ERR the write was not applied");
        }
    }

    private static @Nullable String valueOf(Value reply) {
        return reply.text().equals("-1") ? null : reply.text();
    }
}
