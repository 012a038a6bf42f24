package dev.sluice.integration.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.Row;
import dev.sluice.client.ScanOptions;
import dev.sluice.dist.demo.ReplicaDigests;
import dev.sluice.integration.redis.RespClient;
import dev.sluice.integration.soak.EntityOracle.Write;
import dev.sluice.wire.admin.AppInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The readers and the writer of a team's app. They stay connected for as long as their gateway runs. */
final class TeamClients implements AutoCloseable {
    private final AgingCluster cluster;
    private final String app;
    private final RespClient reader;
    private final RespClient writer;

    TeamClients(AgingCluster cluster, GuideSetup guide, Server gateway, String app) throws IOException {
        this.cluster = cluster;
        this.app = app;
        reader = cluster.eventually("the start of " + gateway)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> guide.connect(gateway), Objects::nonNull);
        writer = guide.connect(gateway);
    }

    /** Repeats the write until it is acknowledged. */
    void write(Write write) {
        String key = app + ":" + write.key();
        cluster.eventually(write.toString()).untilAsserted(() -> {
            if (write.field() == null) {
                assertThat(writer.ask("DEL", key)).startsWith(":");
            } else if (write.value() == null) {
                assertThat(writer.ask("HDEL", key, write.field())).startsWith(":");
            } else {
                assertThat(writer.ask("HSET", key, write.field(), write.value()))
                        .startsWith(":");
            }
        });
    }

    /** A read may fail during an incident, but must never miss an entity that every generation has. Returns the errors. */
    synchronized List<String> readPermanentEntities() throws IOException {
        List<RespClient.Value> replies = reader.pipeline(IntStream.range(0, ExportJob.PERMANENT)
                .mapToObj(id -> List.of("HGET", app + ":" + id, "name"))
                .toList());
        for (int id = 0; id < replies.size(); id++) {
            if (replies.get(id).type() != '-') {
                assertThat(replies.get(id).text()).isEqualTo(ExportJob.name(String.valueOf(id)));
            }
        }
        return replies.stream()
                .filter(reply -> reply.type() == '-')
                .map(RespClient.Value::text)
                .toList();
    }

    void assertNoAccess(String otherApp) throws IOException {
        assertThat(reader.ask("HGETALL", otherApp + ":1")).startsWith("-NOPERM");
        assertThat(writer.ask("DEL", otherApp + ":1")).startsWith("-NOPERM");
    }

    /** Compares the primaries, the other replicas and the gateway with the oracle. */
    void assertEntities(Map<String, Map<String, String>> expected) {
        Map<String, Map<String, String>> scanned = new TreeMap<>();
        try (Stream<Row> rows = cluster.reader().table(app).scan(ScanOptions.all()).stream()) {
            rows.forEach(row -> scanned.computeIfAbsent(new String(row.hashKey(), UTF_8), key -> new TreeMap<>())
                    .put(new String(row.sortKey(), UTF_8), new String(row.value(), UTF_8)));
        }
        assertSame(scanned, expected);
        AppInfo info = cluster.admin().app(app);
        cluster.eventually("equal replicas of " + app)
                .until(
                        () -> ReplicaDigests.of(
                                        cluster.admin(),
                                        cluster.replicaServers().stream()
                                                .map(Server::address)
                                                .toList(),
                                        info.getAppId(),
                                        info.getPartitionCount())
                                .faults(AgingCluster.SERVERS),
                        List::isEmpty);
    }

    /** Call it when the replicas are equal, so that no hedged read can be stale. */
    void assertGatewayReads(Map<String, Map<String, String>> expected) throws IOException {
        List<RespClient.Value> replies = reader.pipeline(IntStream.range(0, ExportJob.ENTITIES)
                .mapToObj(id -> List.of("HGETALL", app + ":" + id))
                .toList());
        assertThat(replies).filteredOn(reply -> reply.type() != '*').isEmpty();
        Map<String, Map<String, String>> found = new TreeMap<>();
        for (int id = 0; id < replies.size(); id++) {
            List<String> texts = replies.get(id).texts();
            for (int i = 0; i < texts.size(); i += 2) {
                found.computeIfAbsent(String.valueOf(id), key -> new TreeMap<>())
                        .put(texts.get(i), texts.get(i + 1));
            }
        }
        assertSame(found, expected);
    }

    private void assertSame(Map<String, Map<String, String>> found, Map<String, Map<String, String>> expected) {
        Stream.concat(found.keySet().stream(), expected.keySet().stream())
                .forEach(key -> assertThat(found.get(key))
                        .as("day %s: %s:%s", cluster.clock().day(), app, key)
                        .isEqualTo(expected.get(key)));
    }

    @Override
    public void close() throws IOException {
        reader.close();
        writer.close();
    }
}
