package dev.sluice.integration.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.testing.RandomMessages;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a dedicated cluster, because random requests that happen to be valid are executed. */
@Tag("long")
final class ProtocolFuzzTest {
    private static final int REPLICA_SERVERS = 3;

    @TempDir
    static Path directory;

    private Onebox onebox;
    private SluiceClient client;

    @BeforeEach
    void startCluster() throws IOException {
        // The lease outlasts machine stalls, so any change of primary is caused by the fuzzed requests.
        OneboxLayout layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, REPLICA_SERVERS)
                .with(Map.of(
                        "meta_server.max_allowed_partition_count", "4",
                        "meta_server.node_lease_ms", "20000",
                        "meta_server.node_grace_ms", "22000"));
        onebox = Onebox.start(layout);
        client = SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS);
        await().atMost(30, TimeUnit.SECONDS).until(() -> {
            try {
                return client.admin().listNodes().size() == REPLICA_SERVERS;
            } catch (ClientException e) {
                return false;
            }
        });
    }

    @AfterEach
    void stopCluster() {
        client.close();
        onebox.close();
    }

    @Test
    void malformedRequestsDoNotAffectOtherClients() throws Exception {
        // Create the fuzzed app first, because random app ids are mostly small.
        AppPlacement fuzzed = create("fuzz");
        AppPlacement steady = create("steady");
        List<HostPort> servers = new ArrayList<>(onebox.layout().replicaServers());
        servers.addAll(onebox.layout().metaServers());

        Map<String, Integer> sent = new ProtocolFuzz(fuzzed, steady, servers).run();

        assertThat(sent)
                .containsKeys(
                        RandomMessages.allRpcs().stream().map(Rpc::taskCode).toArray(String[]::new));
    }

    private AppPlacement create(String app) {
        client.admin().createApp(app, 1, REPLICA_SERVERS, Map.of(), true);
        client.admin().awaitHealthy(app, 60_000);
        // A successful write proves that the primary is serving; the meta leader's record alone does not.
        ClientException.await(client.table(app).put(new byte[] {'h'}, new byte[] {'s'}, new byte[] {'v'}));
        return AppPlacement.of(client, app);
    }
}
