package dev.sluice.integration.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.Cell;
import dev.sluice.client.EntityQuery;
import dev.sluice.client.KeyWatch;
import dev.sluice.client.RowKey;
import dev.sluice.client.Table;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcLimits;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.rpc.client.NettyRpcClient;
import dev.sluice.common.rpc.transport.RpcIo;
import dev.sluice.common.security.Tls;
import dev.sluice.common.security.TlsSettings;
import dev.sluice.integration.redis.RespClient;
import dev.sluice.integration.redis.TestGateway;
import dev.sluice.wire.admin.DetectAction;
import dev.sluice.wire.admin.DetectHotkeyRequest;
import dev.sluice.wire.admin.DetectHotkeyResponse;
import dev.sluice.wire.admin.HotkeyType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hot keys and slow commands in a cluster with access control. */
@Tag("long")
final class DiagnosisTest {
    private static final byte[] KEY = "hot\n".getBytes(UTF_8);

    @TempDir
    private static Path directory;

    private static SecureCluster cluster;
    private static TestGateway gateway;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SecureCluster(directory);
        TlsSettings tls = cluster.tls("ada");
        gateway = TestGateway.writing(
                List.of(cluster.meta()),
                "slow_command_ms",
                "0",
                "cluster_tls_trusted",
                tls.trusted().toString(),
                "cluster_tls_certificate",
                tls.identity().certificate().toString(),
                "cluster_tls_key",
                tls.identity().key().toString());
    }

    @BeforeEach
    void makeClusterHealthy() throws IOException {
        cluster.makeHealthy();
    }

    @AfterAll
    static void stop() {
        gateway.close();
        cluster.close();
    }

    @Test
    void requestsAndBatchesAreCountedExactly() {
        Table table = create("exact");
        byte[] other = "other".getBytes(UTF_8);
        KeyWatch watch = new KeyWatch(cluster.client("ben").admin(), "exact", 300);
        table.incr(KEY, other, 1).join();
        table.remove(KEY, other).join();
        table.multiRemove(KEY, List.of(other)).join();
        table.multiPut(KEY, List.of(new Cell(KEY, new byte[100])), 0).join();
        table.put(other, KEY, new byte[7]).join();
        table.get(KEY, KEY).join();
        table.ttl(KEY, KEY).join();
        table.sortKeyCount(KEY).join();
        table.multiGet(KEY, List.of(KEY)).join();
        table.batchGet(List.of(new RowKey(KEY, KEY), new RowKey(other, KEY))).join();
        table.getEntities(List.of(EntityQuery.all(KEY), EntityQuery.of(other, List.of(KEY, other))))
                .join();

        assertThat(watch.finish().values().stream()
                        .flatMap(List::stream)
                        .flatMap(traffic -> traffic.getHeaviest().stream()
                                .map(key -> traffic.getMeasure() + " "
                                        + new String(key.getPrefix().bytes(), UTF_8).strip() + " " + key.getAmount())))
                .contains(
                        "READS hot 6",
                        "READS other 2",
                        "WRITES hot 4",
                        "WRITES other 1",
                        "READ_BYTES hot 408",
                        "READ_BYTES other 14");
    }

    @Test
    void theShellShowsAHugeHashAndAThrottle() throws Exception {
        create("big")
                .multiPut(
                        KEY,
                        IntStream.range(0, 10_000)
                                .mapToObj(i -> new Cell(("field" + i).getBytes(UTF_8), KEY))
                                .toList(),
                        0)
                .join();
        cluster.run("root", "big", "set_app_envs replica.read_throttling 1*delay*1");
        AtomicInteger ttl = new AtomicInteger(1_000);
        try (RespClient redis = new RespClient(gateway.port())) {
            await().atMost(60, TimeUnit.SECONDS).untilAsserted(() -> {
                CompletableFuture<String> output = CompletableFuture.supplyAsync(
                        () -> cluster.run("ben", "big", "hot_keys --app big --seconds 1"),
                        task -> new Thread(task).start());
                while (!output.isDone()) {
                    redis.ask("HINCRBY", "big:hot\n", "events", "1");
                    redis.ask("EXPIRE", "big:hot\n", "" + ttl.incrementAndGet());
                    redis.ask("SET", "big:small", "x".repeat(1_000));
                    redis.ask("GET", "big:small");
                    redis.ask("GET", "big:small");
                }
                assertThat(output.join())
                        .containsPattern("write_bytes +hot\\\\x0A +\\d+ +99\\.\\d +\\d+ +0 +" + cluster.replica())
                        .contains("is throttled");
            });
        }
    }

    @Test
    void onlyReadersWatchAndDetect() {
        Table table = create("detected");
        Gpid gpid = new Gpid(table.appId().join(), 0);
        assertThat(Wire.error(detect("ben", gpid, gpid, DetectAction.START).getErr()))
                .isEqualTo(ErrorCode.ERR_OK);
        for (DetectAction early : List.of(DetectAction.START, DetectAction.QUERY)) {
            assertThat(Wire.error(detect("ben", gpid, gpid, early).getErr())).isEqualTo(ErrorCode.ERR_BUSY);
        }
        IntStream.range(0, 30).forEach(i -> table.get(KEY, KEY).join());
        assertThat(detect("ben", RequestHeader.NO_PARTITION, gpid, DetectAction.QUERY)
                        .getHotkeyResult())
                .isEqualTo("hot\\x0A");

        Gpid own = new Gpid(cluster.create("own", "", "", "eve"), 0);
        assertThatThrownBy(() -> detect("eve", own, gpid, DetectAction.QUERY)).hasMessageContaining("ERR_ACL_DENY");
        for (String user : List.of("eve", "olga", "oscar")) {
            assertThatThrownBy(() -> new KeyWatch(cluster.client(user).admin(), "detected", 1))
                    .hasMessageContaining("ERR_ACL_DENY");
        }
        detect("ben", gpid, gpid, DetectAction.STOP);
        assertThat(detect("ben", gpid, gpid, DetectAction.QUERY).getErrHint()).contains("no detection");
    }

    @Test
    void theSlowLogHasOnlyKeysAndOnlyWhileTheGatewayMayRead() throws Exception {
        create("log");
        try (RespClient redis = new RespClient(gateway.port())) {
            for (String line : List.of(
                    "SLOWLOG RESET",
                    "AUTH default secret",
                    "MSET log:a secret log:b\n secret",
                    "MULTI",
                    "HSET log:c secret secret",
                    "EXEC",
                    "GET log:" + "x".repeat(500))) {
                redis.ask(line.split(" "));
            }
            assertThat(redis.ask("SLOWLOG", "GET"))
                    .contains(
                            "[$MSET, $log:a, $log:b\\x0A, $... (2 more arguments)], $127.0.0.1:",
                            "[$EXEC, $log:c]",
                            "$log:" + "x".repeat(124) + "...]")
                    .doesNotContain("secret");
            assertThat(redis.ask("INFO", "all"))
                    .contains("cmdstat_mset:calls=1,", "total_commands_processed:")
                    .doesNotContain("log:a");

            cluster.run("root", "log", "set_app_envs replica_access_controller.writers ben");
            await().until(() -> redis.ask("GET", "log:a").startsWith("-NOPERM"));
            assertThat(redis.ask("SLOWLOG", "GET", "-1")).contains("(redacted)").doesNotContain("log:");
        }
    }

    private static Table create(String app) {
        cluster.create(app, "", "ada", "ben");
        return cluster.client("ada").table(app);
    }

    private static DetectHotkeyResponse detect(String user, Gpid header, Gpid gpid, DetectAction action) {
        try (RpcIo io = RpcIo.start("detect", 1);
                NettyRpcClient rpc = new NettyRpcClient(io, null, RpcLimits.DEFAULT, new Tls(cluster.tls(user)))) {
            return rpc.call(
                            cluster.replica(),
                            AdminRpcs.DETECT_HOTKEY,
                            RequestHeader.toPartition(header, 30_000, 0),
                            new DetectHotkeyRequest(HotkeyType.READ, action, Wire.gpid(gpid)))
                    .join();
        }
    }
}
