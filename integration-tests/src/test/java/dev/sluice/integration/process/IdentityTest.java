package dev.sluice.integration.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import dev.sluice.integration.DiskCopies;
import dev.sluice.shell.OpenShell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies and moves the data of real replica servers that have the only replica of an app. */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class IdentityTest {
    private static final String APP = "single";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    @Test
    void neitherAStaleCopyNorAnEmptyServerTakesThePlaceOfTheOriginal() throws Exception {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, 3);
        List<HostPort> nodes = layout.replicaServers();
        try (OneboxProcesses processes = OneboxProcesses.idle(layout, FastStartupJvmOptions.withClassArchive());
                SluiceClient client =
                        SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS.withTimeoutMs(60_000))) {
            OpenShell shell = new OpenShell(client);
            processes.startMetaServer(0);
            processes.startReplicaServer(0);
            Readiness.await(client, 1, (int) PATIENCE.toMillis());
            client.admin().createApp(APP, 1, 1, Map.of(), false);
            put(client, "early");
            await().atMost(PATIENCE)
                    .until(() -> Files.readString(processes.replicaDirectory(0).resolve("node.json"))
                            .contains("\"format_version\" : " + FormatVersions.NEWEST));
            DiskCopies.copy(processes.replicaDirectory(0), processes.replicaDirectory(1));
            put(client, "later");

            processes.killReplicaServer(0);
            processes.killMetaServer(0);
            processes.startMetaServer(0);
            processes.startReplicaServer(1);
            awaitOutput(shell, "ddd_diagnose", "last ran at " + nodes.get(0));
            processes.startReplicaServer(0);
            requireLaterRow(client);

            // The copy is the target of the drain, and stops so that the drain lasts.
            client.admin().drainNode(nodes.get(0));
            processes.killReplicaServer(1);
            processes.stopReplicaServer(0);
            Files.move(processes.replicaDirectory(0), processes.replicaDirectory(2));
            processes.startReplicaServer(0);
            await().atMost(PATIENCE)
                    .until(() -> client.admin().placement().drains().isEmpty());
            processes.startReplicaServer(2);
            requireLaterRow(client);
            assertThat(client.admin().placement().drains()).containsOnlyKeys(nodes.get(2));
        }
    }

    private static void awaitOutput(OpenShell shell, String command, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(shell.run("", command).output()).contains(text));
    }

    private static void put(SluiceClient client, String key) {
        client.table(APP).put(key.getBytes(UTF_8), new byte[0], new byte[1]).join();
    }

    private static void requireLaterRow(SluiceClient client) {
        assertThat(client.table(APP).get("later".getBytes(UTF_8), new byte[0]).join())
                .isPresent();
    }
}
