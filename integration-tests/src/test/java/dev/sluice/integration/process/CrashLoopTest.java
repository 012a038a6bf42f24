package dev.sluice.integration.process;

import static dev.sluice.integration.process.ProcessCluster.APP;
import static dev.sluice.integration.process.ProcessCluster.PATIENCE;
import static dev.sluice.integration.process.ProcessCluster.REPLICAS;
import static dev.sluice.integration.process.ProcessCluster.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.CellChange;
import dev.sluice.client.Check;
import dev.sluice.client.ClientException;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.dist.demo.ReplicaDigests;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.integration.linearizability.History;
import dev.sluice.integration.linearizability.Operation;
import dev.sluice.integration.linearizability.Operation.CheckAndSet;
import dev.sluice.integration.linearizability.Operation.Get;
import dev.sluice.integration.linearizability.Operation.Incr;
import dev.sluice.integration.linearizability.Operation.Put;
import dev.sluice.testing.Effort;
import dev.sluice.wire.admin.NodeStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every few seconds, kills a server with {@code kill -9} or suspends it past its lease, while clients read and write. {@code
 * -Dsluice.crash.rounds=…} sets the number of rounds, and {@code -Dsluice.seed=…} repeats the random choices.
 */
@Tag("long")
final class CrashLoopTest {
    private static final int PARTITIONS = 4;
    private static final int CLIENTS = 3;
    private static final int SHARED_KEYS = 12;
    private static final int COUNTERS = 3;
    private static final int ROUNDS = Integer.getInteger("sluice.crash.rounds", Effort.count(4, 60));
    private static final long ROUND_MS = 2_500;
    private static final int WRITES_PER_ROUND = 20;
    private static final long LEASE_MS = 1_500;
    private static final int PAUSE_MS_MAX = 15;
    private static final Duration POLL = Duration.ofMillis(20);

    @TempDir
    private Path directory;

    private final History history = new History();
    private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
    private ProcessCluster cluster;
    private volatile boolean stopped;

    @BeforeEach
    void startProcesses() throws Exception {
        // No retries: a timed-out operation has an unknown outcome, which a retry would hide.
        cluster = ProcessCluster.start(
                directory,
                PARTITIONS,
                Map.of(
                        "meta_server.node_lease_ms", Long.toString(LEASE_MS),
                        "meta_server.node_grace_ms", Long.toString(LEASE_MS + 500),
                        "meta_server.node_beat_interval_ms", "300"),
                ProcessCluster.CLIENT.withTimeoutMs(4_000).withAttemptTimeoutMs(4_000));
    }

    @AfterEach
    void endProcesses() {
        stopped = true;
        cluster.close();
    }

    @Test
    void noAcknowledgedWriteIsLostHoweverServersAreKilledAndStopped() throws Exception {
        long seed = Long.getLong("sluice.seed", Long.getLong("sluice.seeds.first", 0));
        System.out.println("seed = " + seed);
        Random random = new Random(seed);
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(CLIENTS);
        List<Client> clients = IntStream.range(0, CLIENTS)
                .mapToObj(i -> new Client("client-" + i, new Random(seed + i + 1), threads))
                .toList();
        clients.forEach(client -> threads.execute(client::operate));

        for (int round = 0; round < ROUNDS; round++) {
            long beganNanos = System.nanoTime();
            int before = acknowledged.size();
            disturb(random, round == 0);
            // Recovery is slower on a busy machine, so inject the next fault only once writes succeed again.
            awaitWrites(before);
            await().atMost(PATIENCE)
                    .pollInterval(POLL)
                    .until(() -> System.nanoTime() - beganNanos >= TimeUnit.MILLISECONDS.toNanos(ROUND_MS));
        }
        stopped = true;
        for (Client client : clients) {
            assertThat(client.ended).as(client.name).succeedsWithin(PATIENCE);
        }
        threads.shutdown();

        ReplicaDigests digests = cluster.awaitEqualReplicas();
        System.out.println(ROUNDS + " rounds, " + acknowledged.size() + " acknowledged writes, " + history.size()
                + " operations on shared keys, " + digests.rows() + " rows");
        assertThat(acknowledged).hasSizeGreaterThanOrEqualTo(WRITES_PER_ROUND * ROUNDS);
        Table table = cluster.client().table(APP);
        acknowledged.forEach((key, value) -> assertThat(
                        text(table.get(bytes(key), bytes("s")).join()))
                .as("the write of %s that was acknowledged", key)
                .isEqualTo(value));
        history.requireLinearizable();
    }

    /**
     * Kills and restarts one server, or suspends a replica server for longer than its lease.
     *
     * @param standsStill true to force a suspension; otherwise the fault is random
     */
    private void disturb(Random random, boolean standsStill) throws IOException, InterruptedException {
        OneboxProcesses processes = cluster.processes();
        int index = random.nextInt(standsStill ? REPLICAS : REPLICAS + 1);
        if (index == REPLICAS) {
            processes.killMetaServer(0);
            processes.startMetaServer(0);
        } else if (standsStill || random.nextInt(4) == 0) {
            HostPort server = cluster.layout().replicaServers().get(index);
            long pid = processes.replicaServerPid(index);
            ProcessCluster.signal("-STOP", pid);
            try {
                await().atMost(PATIENCE)
                        .pollInterval(POLL)
                        .ignoreException(ClientException.class)
                        .until(() -> cluster.admin().listNodes().get(server) != NodeStatus.NS_ALIVE);
                // Wait for writes after the failover, so that any read this server still serves would be stale.
                awaitWrites(acknowledged.size());
            } finally {
                ProcessCluster.signal("-CONT", pid);
            }
        } else {
            processes.killReplicaServer(index);
            processes.startReplicaServer(index);
        }
    }

    private void awaitWrites(int before) {
        await().atMost(PATIENCE).pollInterval(POLL).until(() -> acknowledged.size() >= before + WRITES_PER_ROUND);
    }

    private void remember(String key, String name, Operation.Kind kind, long begunAt, boolean done) {
        history.add(key, new Operation(name, kind, begunAt, done ? System.nanoTime() : Operation.NEVER));
    }

    /** Returns false if the outcome is unknown. */
    private static boolean succeeds(Runnable call) {
        try {
            call.run();
            return true;
        } catch (CompletionException e) {
            if (e.getCause() instanceof ClientException) {
                return false;
            }
            throw e;
        }
    }

    private static @Nullable String text(Optional<byte[]> value) {
        return value.map(found -> new String(found, UTF_8)).orElse(null);
    }

    /** Runs random operations sequentially, with short pauses. */
    private final class Client {
        private final String name;
        private final Random random;
        private final ScheduledExecutorService threads;
        private final Table table = cluster.client().table(APP);
        private final Map<String, Optional<String>> lastRead = new HashMap<>();
        private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
        private int count;

        private Client(String name, Random random, ScheduledExecutorService threads) {
            this.name = name;
            this.random = random;
            this.threads = threads;
        }

        private void operate() {
            if (stopped) {
                ended.complete(null);
                return;
            }
            try {
                operateOnce();
            } catch (RuntimeException | Error e) {
                ended.completeExceptionally(e);
                return;
            }
            var _ = threads.schedule(this::operate, random.nextInt(PAUSE_MS_MAX), TimeUnit.MILLISECONDS);
        }

        private void operateOnce() {
            String value = name + "-" + count++;
            String key = "shared-" + random.nextInt(SHARED_KEYS);
            switch (random.nextInt(6)) {
                case 0 -> {
                    if (succeeds(() ->
                            table.put(bytes(value), bytes("s"), bytes(value)).join())) {
                        acknowledged.put(value, value);
                    }
                }
                case 1 -> {
                    long begunAt = System.nanoTime();
                    boolean done = succeeds(() ->
                            table.put(bytes(key), bytes("s"), bytes(value)).join());
                    remember(key, name, new Put(value), begunAt, done);
                }
                case 2 -> {
                    if (random.nextInt(3) == 0) {
                        long begunAt = System.nanoTime();
                        boolean done = succeeds(
                                () -> table.remove(bytes(key), bytes("s")).join());
                        remember(key, name, new Put(null), begunAt, done);
                    }
                }
                case 3 -> {
                    String counter = "counter-" + random.nextInt(COUNTERS);
                    long begunAt = System.nanoTime();
                    AtomicLong result = new AtomicLong();
                    boolean done = succeeds(() ->
                            result.set(table.incr(bytes(counter), bytes("s"), 1).join()));
                    remember(counter, name, new Incr(1, result.get()), begunAt, done);
                }
                case 4 -> {
                    String expected =
                            lastRead.getOrDefault(key, Optional.empty()).orElse(null);
                    Check check =
                            expected == null ? Check.missing(bytes("s")) : Check.equalTo(bytes("s"), bytes(expected));
                    long begunAt = System.nanoTime();
                    AtomicBoolean isSet = new AtomicBoolean();
                    boolean done = succeeds(() ->
                            isSet.set(table.checkAndSet(bytes(key), check, CellChange.put(bytes("s"), bytes(value)))
                                    .join()
                                    .passed()));
                    remember(key, name, new CheckAndSet(expected, value, isSet.get()), begunAt, done);
                }
                default -> {
                    long begunAt = System.nanoTime();
                    AtomicReference<@Nullable String> found = new AtomicReference<>();
                    boolean done = succeeds(() ->
                            found.set(text(table.get(bytes(key), bytes("s")).join())));
                    remember(key, name, new Get(found.get()), begunAt, done);
                    lastRead.put(key, Optional.ofNullable(done ? found.get() : null));
                }
            }
        }
    }
}
