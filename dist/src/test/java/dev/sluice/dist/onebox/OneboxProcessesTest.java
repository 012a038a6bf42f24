package dev.sluice.dist.onebox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
class OneboxProcessesTest {
    private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

    @TempDir
    private Path directory;

    @Test
    void serversInheritLeakDetectionLevel() throws Exception {
        String before = System.getProperty(LEAK_DETECTION);
        try {
            System.setProperty(LEAK_DETECTION, "paranoid");
            assertThat(argumentsOfAServer("told")).contains("-D" + LEAK_DETECTION + "=paranoid");
            System.clearProperty(LEAK_DETECTION);
            assertThat(argumentsOfAServer("not-told"))
                    .contains("-Xmx512m")
                    .noneMatch(argument -> argument.contains(LEAK_DETECTION));
        } finally {
            if (before != null) {
                System.setProperty(LEAK_DETECTION, before);
            }
        }
    }

    @Test
    void errorNamesAddressInUse() throws Exception {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, 1);
        for (HostPort taken :
                List.of(layout.metaServers().get(0), layout.replicaServers().get(0))) {
            try (ServerSocket other = new ServerSocket()) {
                other.bind(new InetSocketAddress(taken.host(), taken.port()));
                assertThatThrownBy(() -> OneboxProcesses.start(layout))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("cannot listen on " + taken);
            }
        }
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void readinessWaitReportsErrorOfExitedServer() throws Exception {
        OneboxLayout layout = OneboxLayout.onFreePorts(directory, 1, 1);
        Files.writeString(directory.resolve("replica-1"), "a file where its data should be");
        Files.writeString(directory.resolve("replica-1.log"), "sluice: of an earlier run\n");
        try (OneboxProcesses processes = OneboxProcesses.idle(layout, List.of());
                SluiceClient client =
                        SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS.withAdminTimeoutMs(100))) {
            processes.startReplicaServer(0);
            assertThatThrownBy(() -> Readiness.isUnderRecovery(client, 60_000, processes::requireAllRunning))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("replica-1 exited with code 1")
                    .hasMessageContaining(directory.resolve("replica-1.log").toString())
                    .hasMessageContaining("none of the data directories");
        }
    }

    private List<String> argumentsOfAServer(String name) throws Exception {
        try (OneboxProcesses processes =
                OneboxProcesses.start(OneboxLayout.onFreePorts(directory.resolve(name), 1, 1))) {
            Path commandLine = Path.of("/proc/" + processes.replicaServerPid(0) + "/cmdline");
            return List.of(Files.readString(commandLine).split("\0", -1));
        }
    }
}
