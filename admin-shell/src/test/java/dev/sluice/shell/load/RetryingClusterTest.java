package dev.sluice.shell.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.time.Clock;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetryingClusterTest {
    private long elapsedMs;

    private final Clock clock = new Clock() {
        @Override
        public long nowMs() {
            return elapsedMs;
        }

        @Override
        public long wallMs() {
            return elapsedMs;
        }
    };

    @ParameterizedTest
    @CsvSource({"false, false, 20000", "true, false, 40000", "false, true, 40000"})
    void onlyAClusterThatHasAnsweredOrAnExplicitTimeoutIsWorthALongWait(
            boolean isExplicit, boolean hasAnswered, long expectedMs) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                SluiceClient client = SluiceClient.connect(
                        List.of(new HostPort("127.0.0.1", silent.getLocalPort())),
                        ClientOptions.DEFAULTS.withAdminTimeoutMs(20))) {
            RetryingCluster cluster = new RetryingCluster(
                    client.admin(),
                    client::table,
                    "users",
                    Duration.ofSeconds(40),
                    isExplicit,
                    clock,
                    new StopSignal(),
                    notice -> {});
            if (hasAnswered) {
                assertThat(cluster.call(() -> "answer")).isEqualTo("answer");
            }
            cluster.restartTimeout();

            assertThatThrownBy(() -> cluster.call(() -> {
                        elapsedMs += 20_000;
                        return client.admin().clusterInfo();
                    }))
                    .isInstanceOf(ClientException.class);

            assertThat(elapsedMs).isEqualTo(expectedMs);
        }
    }
}
