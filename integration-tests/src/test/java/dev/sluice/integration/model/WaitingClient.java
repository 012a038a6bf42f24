package dev.sluice.integration.model;

import static dev.sluice.integration.model.StoppableCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.model.Entities.Entity;
import dev.sluice.integration.redis.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A Redis client whose writes have to wait for a publish, and so must take effect on the published rows. An event may fail them. */
final class WaitingClient implements AutoCloseable {
    private static final String FIELD = SequenceCluster.FIELD;
    private static final long NUMBER = 7_000_000;

    /** The gateway takes a client that closes within 50 ms for one that wants no reply. */
    private static final Duration PING_INTERVAL = Duration.ofMillis(30);

    private static final int PINGS = 6;

    private final String app;
    private final List<Entity> entities;
    private final RespClient redis;
    private volatile @Nullable String command;

    WaitingClient(StoppableCluster cluster, String app, List<Entity> entities) throws IOException {
        this.app = app;
        this.entities = entities;
        redis = new RespClient(cluster.gatewayPort());
    }

    /** Sends {@code HINCRBY} or {@code HSET} for each entity, and does not wait. */
    void send(String name) {
        command = name;
        StringBuilder pipeline = new StringBuilder();
        entities.forEach(
                each -> pipeline.append(name + " " + app + ":" + each.id() + " " + FIELD + " " + NUMBER + "\r\n"));
        try {
            redis.sendRaw(pipeline.toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends increments, waits for a while, and disconnects. The gateway must not apply them after a later write. */
    void giveUp(WaitingClient other) throws IOException {
        send("HINCRBY");
        // Round trips measure the wait, because the time that the gateway spends paused does not count for it.
        AtomicInteger pings = new AtomicInteger();
        eventually()
                .pollInterval(PING_INTERVAL)
                .until(() -> other.redis.ask("PING").equals("+PONG") && pings.incrementAndGet() == PINGS);
        close();
        assertThat(other.redis.ask("PING")).isEqualTo("+PONG");
    }

    /** Compares the replies with the model, which has the outcome of the operation by now. Returns the number of failed writes. */
    int finish(AppModel model) throws IOException {
        String sent = command;
        if (sent == null) {
            return 0;
        }
        command = null;
        Map<String, String> before = model.rows();
        List<String> replies = new ArrayList<>();
        while (replies.size() < entities.size()) {
            replies.add(redis.read().toString());
        }
        int failed = 0;
        for (int index = 0; index < entities.size(); index++) {
            String id = entities.get(index).id();
            String reply = replies.get(index);
            boolean increments = sent.equals("HINCRBY");
            String old = before.get(id);
            String value = Long.toString(NUMBER + (increments && old != null ? Long.parseLong(old) : 0));
            if (reply.startsWith("-")) {
                failed++;
                assertThat(reply).containsAnyOf("was not applied", "unknown outcome");
                if (increments) {
                    String unchanged = "$" + (old == null ? "-1" : old);
                    assertThat(redis.ask("HGET", app + ":" + id, FIELD))
                            .as("%s after the reply %s", id, reply)
                            .isIn(unchanged, reply.contains("unknown outcome") ? "$" + value : unchanged);
                }
                // Ends the uncertainty.
                assertThat(redis.ask("HSET", app + ":" + id, FIELD, value)).startsWith(":");
            } else if (increments) {
                assertThat(reply).as("HINCRBY of %s, which was %s", id, old).isEqualTo(":" + value);
            }
            model.put(id, value);
        }
        return failed;
    }

    @Override
    public void close() throws IOException {
        redis.close();
    }
}
