package dev.sluice.integration.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.AdminClient;
import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import dev.sluice.integration.process.FastStartupJvmOptions;
import dev.sluice.shell.ShellCommand;
import dev.sluice.wire.admin.NodeStatus;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Replaces the meta leader and wipes another member's disk while an admin client keeps changing an app. */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class MetaMembersTest {
    private static final String APP = "orders";
    private static final String ENV = "business.info";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int REMOVED = 4;

    @TempDir
    private Path directory;

    private OneboxLayout layout;
    private OneboxProcesses processes;
    private SluiceClient client;
    private AdminClient admin;
    private final AtomicInteger changes = new AtomicInteger();
    private volatile boolean ending;

    @BeforeEach
    void start() throws Exception {
        OneboxLayout four = OneboxLayout.onFreePorts(directory.resolve("cluster"), 4, 1);
        layout = new OneboxLayout(
                four.directory(), four.metaServers().subList(0, 3), four.replicaServers(), four.overrides());
        processes = OneboxProcesses.start(layout, FastStartupJvmOptions.withClassArchive());
        processes.useLayout(four);
        client = SluiceClient.connect(
                layout.metaServers(),
                ClientOptions.DEFAULTS.withTimeoutMs(30_000).withAdminTimeoutMs(30_000));
        admin = client.admin();
        Readiness.await(client, 1, (int) PATIENCE.toMillis());
        admin.createApp(APP, 2, 1, Map.of(), false);
        layout = four;
    }

    @AfterEach
    void end() {
        ending = true;
        client.close();
        processes.close();
    }

    @Test
    void aMemberIsReplacedAndAnotherComesBackWithoutItsDisk() throws Exception {
        CompletableFuture<Void> changing = CompletableFuture.runAsync(
                () -> {
                    while (!ending) {
                        admin.setAppEnvs(APP, Map.of(ENV, String.valueOf(changes.get() + 1)));
                        changes.incrementAndGet();
                    }
                },
                task -> new Thread(task).start());
        HostPort old = leader();
        HostPort next = layout.metaServers().get(3);

        try (SluiceClient idle =
                SluiceClient.connect(List.of(old), ClientOptions.DEFAULTS.withAdminTimeoutMs(30_000))) {
            int appId = idle.admin().app(APP).getAppId();
            processes.startMetaServer(3);
            assertThat(shell("meta_member_replace " + old + " " + next))
                    .contains(next + " is in the meta group", old + " is not in the meta group");
            assertThat(processes.awaitMetaServerExit(layout.metaServers().indexOf(old), PATIENCE))
                    .isEqualTo(REMOVED);
            assertThat(idle.table(APP).appId().join())
                    .as("through a client of the removed server")
                    .isEqualTo(appId);
        }

        HostPort wiped = layout.metaServers().stream()
                .filter(server -> !server.equals(old) && !server.equals(leader()))
                .findFirst()
                .orElseThrow();
        int position = layout.metaServers().indexOf(wiped);
        processes.killMetaServer(position);
        Path data = layout.directory().resolve("meta-" + (position + 1));
        String before = Files.readString(data.resolve("journal/member"));
        new LocalFileSystem().deleteTree(data);
        processes.startMetaServer(position);
        await().atMost(PATIENCE).until(() -> Files.exists(data.resolve("journal/member")));
        String after = Files.readString(data.resolve("journal/member"));
        assertThat(after).isNotEqualTo(before);
        await().atMost(PATIENCE).until(() -> shell("meta_members").contains(after.strip()));

        int soFar = changes.get();
        await().atMost(PATIENCE).until(() -> changing.isDone() || changes.get() > soFar + 5);
        ending = true;
        assertThat(changing).succeedsWithin(PATIENCE);
        assertThat(admin.app(APP).getEnvs()).containsEntry(ENV, String.valueOf(changes.get()));
        // The replica server was configured with the original three meta servers only.
        await().atMost(PATIENCE)
                .ignoreException(ClientException.class)
                .until(() -> admin.listNodes().containsValue(NodeStatus.NS_ALIVE));
        assertThat(shell("meta_members")).doesNotContain(old.toString()).contains(next.toString(), wiped.toString());
    }

    private HostPort leader() {
        return HostPort.parse(admin.clusterInfo().getOrDefault("primary_meta_server", ""));
    }

    /** Runs a shell command that is given only the original meta servers, one of which may be gone. */
    private String shell(String line) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        String metas = String.join(
                ",",
                layout.metaServers().subList(0, 3).stream()
                        .map(HostPort::toString)
                        .toList());
        int code = new CommandLine(new ShellCommand())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute("--meta", metas, "-t", "30000", "-c", line);
        assertThat(code).as("%s: %s%s", line, out, err).isZero();
        return out.toString();
    }
}
