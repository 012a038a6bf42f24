package dev.sluice.integration.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.common.security.TlsSettings;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.meta.MetaOptions;
import dev.sluice.wire.admin.NodeStatus;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Enables TLS on a running cluster with the manual's procedure, while a client keeps writing. */
@Timeout(300)
@Tag("long")
@Tag("soak")
@Tag("extended")
class TlsClusterTest {
    private static final int SERVERS = 3;
    private static final ClientOptions PATIENT =
            ClientOptions.DEFAULTS.withAdminTimeoutMs(60_000).withTimeoutMs(60_000);

    @TempDir
    private Path directory;

    private TestCertificateAuthority authority;
    private Onebox onebox;

    @BeforeEach
    void start() throws Exception {
        authority = new TestCertificateAuthority(directory, "ours");
        onebox = Onebox.start(OneboxLayout.onFreePorts(directory.resolve("cluster"), SERVERS, SERVERS));
    }

    @AfterEach
    void stop() {
        onebox.close();
    }

    @Test
    void runningClusterMigratesToTlsByRollingRestart() throws Exception {
        TlsSettings servers = authority.issue("server");
        try (SluiceClient plain = SluiceClient.connect(onebox.layout().metaServers(), PATIENT);
                SluiceClient ada =
                        SluiceClient.connect(onebox.layout().metaServers(), PATIENT.withTls(authority.issue("ada")))) {
            awaitAll(plain);
            plain.admin().createApp("users", 2, SERVERS, Map.of(), true);
            plain.admin().awaitHealthy("users", 60_000);

            onebox.change(Map.of(
                    "security.tls", "accepted",
                    "security.tls_client_certificate_required", "true",
                    "security.tls_trusted", authority.trusted().toString(),
                    "security.tls_certificate", servers.identity().certificate().toString(),
                    "security.tls_key", servers.identity().key().toString()));
            writeWhile(plain, () -> restartAll(plain));
            onebox.change(Map.of("security.tls", "used"));
            writeWhile(ada, () -> restartAll(ada));
            onebox.change(Map.of("security.tls", "required"));
            writeWhile(ada, () -> restartAll(ada));
        }
        try (SluiceClient plain =
                SluiceClient.connect(onebox.layout().metaServers(), ClientOptions.DEFAULTS.withAdminTimeoutMs(1_000))) {
            assertThatThrownBy(() -> plain.admin().listNodes()).hasMessageContaining("TLS");
        }
        HostPort meta = onebox.layout().metaServers().get(0);
        try (Socket journal = new Socket(meta.host(), meta.port() + MetaOptions.RAFT_PORT_OFFSET.defaultValue())) {
            journal.getOutputStream().write(new byte[] {40, 10});
            assertThat(journal.getInputStream().read()).isEqualTo(-1);
        }
    }

    private void restartAll(SluiceClient client) throws Exception {
        for (int i = 0; i < SERVERS; i++) {
            onebox.stopMetaServer(i);
            onebox.startMetaServer(i);
            awaitAll(client);
        }
        for (int i = 0; i < SERVERS; i++) {
            onebox.stopReplicaServer(i);
            onebox.startReplicaServer(i);
            awaitAll(client);
            client.admin().awaitHealthy("users", 60_000);
        }
    }

    private static void awaitAll(SluiceClient client) {
        await().atMost(60, TimeUnit.SECONDS)
                .until(() -> client.admin().listNodes().values().stream()
                                .filter(NodeStatus.NS_ALIVE::equals)
                                .count()
                        == SERVERS);
    }

    private interface Work {
        void run() throws Exception;
    }

    /** Writes and reads rows until the work is done; none may fail. */
    private static void writeWhile(SluiceClient client, Work work) throws Exception {
        Table users = client.table("users");
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Integer> writing = CompletableFuture.supplyAsync(
                () -> {
                    int written = 0;
                    for (; !done.get(); written++) {
                        byte[] value = Integer.toString(written).getBytes(UTF_8);
                        users.put("ada".getBytes(UTF_8), value, value, 0).join();
                        assertThat(users.get("ada".getBytes(UTF_8), value).join())
                                .hasValue(value);
                    }
                    return written;
                },
                task -> new Thread(task).start());
        try {
            work.run();
        } finally {
            done.set(true);
        }
        assertThat(writing.get(60, TimeUnit.SECONDS)).isPositive();
    }
}
