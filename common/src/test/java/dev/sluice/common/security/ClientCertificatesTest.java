package dev.sluice.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.security.ClientCertificates.Presented;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClientCertificatesTest {
    private final ClientCertificates certificates = new ClientCertificates();

    @Test
    void aNightlyJobIsReportedUntilItsNextRun() {
        runJob("etl", day(10), day(0));
        assertThat(certificates.expiries(day(1))).isEqualTo(Map.of("etl", day(10)));
        runJob("etl", day(400), day(1));
        assertThat(certificates.expiries(day(1))).isEqualTo(Map.of("etl", day(400)));
        assertThat(certificates.expiries(day(3))).isEmpty();
    }

    @Test
    void aRenewedClientDoesNotHideOneThatIsStillConnected() {
        certificates.connected(new Presented("web", day(10)), day(0));
        runJob("web", day(10), day(1));
        runJob("web", day(400), day(5));
        assertThat(certificates.expiries(day(5))).isEqualTo(Map.of("web", day(10)));
    }

    @Test
    void disconnectedUsersAreBounded() {
        for (int i = 0; i < 1500; i++) {
            runJob("job-" + i, day(10), day(0));
        }
        assertThat(certificates.expiries(day(0))).hasSize(1000).containsKey("job-1499");
    }

    private void runJob(String user, Instant validUntil, Instant now) {
        certificates.connected(new Presented(user, validUntil), now);
        certificates.disconnected(new Presented(user, validUntil));
    }

    private static Instant day(int number) {
        return Instant.EPOCH.plus(Duration.ofDays(number));
    }
}
