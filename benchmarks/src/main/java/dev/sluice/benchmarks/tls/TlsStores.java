package dev.sluice.benchmarks.tls;

import dev.sluice.benchmarks.serving.Launcher;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.dist.onebox.FreePorts;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Starts a cluster and its gateways with the production guide's settings, and Kvrocks with the same certificate and password. */
final class TlsStores implements AutoCloseable {
    static final String HOST = "127.0.0.1";
    static final String PASSWORD = "the-password-of-this-benchmark";
    static final String KEY = "users:42";
    static final String FIELD = "tier";
    static final String VALUE = "gold";

    private static final String APP = "users";
    private static final int TIMEOUT_MS = 120_000;
    private static final long POLL_MS = 100;

    private final Path directory;
    private final StopSignal stop;
    private final ProductionSettings settings;
    private final OneboxLayout layout;
    private final OneboxProcesses servers;

    /** A new process that serves the field, and a client that is connected to it. */
    record Endpoint(int port, ProcessHandle process, Jedis client, Runnable stopper) implements AutoCloseable {
        double cpuMs() {
            return process.info().totalCpuDuration().orElseThrow().toNanos() / 1e6;
        }

        @Override
        public void close() {
            try {
                client.close();
            } finally {
                stopper.run();
            }
        }
    }

    TlsStores(Path directory, StopSignal stop) throws Exception {
        this.directory = directory;
        this.stop = stop;
        settings = new ProductionSettings(directory);
        layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, 1).with(settings.serverOptions());
        servers = OneboxProcesses.start(layout, Launcher.SERVER_OPTIONS);
    }

    static CertificateBuilder p256() {
        return new CertificateBuilder().ecp256().notAfter(Instant.now().plus(Duration.ofDays(365)));
    }

    void createApp() throws Exception {
        ClientOptions options = ClientOptions.DEFAULTS.withTls(settings.adminTls());
        try (SluiceClient client = SluiceClient.connect(layout.metaServers(), options)) {
            Readiness.await(client, 1, TIMEOUT_MS, servers::requireAllRunning);
            Optional<String> problem = Readiness.awaitNewestFormat(client, TIMEOUT_MS, servers::requireAllRunning);
            if (problem.isPresent()) {
                throw new IOException(problem.get());
            }
            client.admin().createApp(APP, 8, 1, ProductionSettings.APP_ENVS, true);
            client.admin().awaitHealthy(APP, TIMEOUT_MS);
        }
    }

    Endpoint startGateway(SslProvider provider, CertificateBuilder key) throws Exception {
        List<String> options = new ArrayList<>(Launcher.SERVER_OPTIONS);
        options.add("-Dio.netty.handler.ssl.noOpenSsl=" + (provider == SslProvider.JDK));
        OneboxProcesses gateway = OneboxProcesses.idle(layout.with(settings.gatewayOptions(key)), options);
        int port = FreePorts.find(1).get(0).port();
        gateway.startRedisGateway(port);
        ProcessHandle process = ProcessHandle.of(gateway.redisGatewayPid()).orElseThrow();
        return await(port, process, gateway::close, layout.directory().resolve("redis-gateway.log"));
    }

    Endpoint startKvrocks() throws Exception {
        List<HostPort> ports = FreePorts.find(2);
        Path certificate = settings.issue("redis", p256());
        Path log = directory.resolve("kvrocks.log");
        Path config = Files.write(
                directory.resolve("kvrocks.conf"),
                List.of(
                        "bind " + HOST,
                        "port " + ports.get(1).port(),
                        "tls-port " + ports.get(0).port(),
                        "tls-cert-file " + certificate,
                        "tls-key-file " + certificate,
                        "tls-auth-clients no",
                        "requirepass " + PASSWORD,
                        "dir " + directory.resolve("kvrocks"),
                        "log-dir stdout"));
        Process process = new ProcessBuilder("kvrocks", "-c", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        return await(
                ports.get(0).port(),
                process.toHandle(),
                () -> process.destroyForcibly().onExit().join(),
                log);
    }

    @Override
    public void close() {
        servers.close();
    }

    private Endpoint await(int port, ProcessHandle process, Runnable stopper, Path log)
            throws IOException, StoppedException {
        try {
            Jedis client = connect(port, process, log);
            client.hset(KEY, FIELD, VALUE);
            client.hget(KEY, FIELD);
            return new Endpoint(port, process, client, stopper);
        } catch (IOException | StoppedException | RuntimeException e) {
            stopper.run();
            throw e;
        }
    }

    private Jedis connect(int port, ProcessHandle process, Path log) throws IOException, StoppedException {
        for (long waitedMs = 0; ; waitedMs += POLL_MS) {
            try {
                return new Jedis(HOST, port, ProductionSettings.REDIS_CLIENT);
            } catch (JedisConnectionException e) {
                if (!process.isAlive() || waitedMs > TIMEOUT_MS) {
                    throw new IOException("the server did not start: " + Files.readString(log), e);
                }
                stop.sleep(POLL_MS);
            }
        }
    }
}
