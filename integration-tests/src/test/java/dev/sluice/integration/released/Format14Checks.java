package dev.sluice.integration.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.SluiceClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The part of {@link StoredDataTest} that uses what format version 14 added to the stored data. */
final class Format14Checks {
    private Format14Checks() {}

    static void assertStoredState(Path directory) throws IOException {
        assertThat(Format7Checks.newestImage(directory).partitions())
                .anyMatch(partition -> partition.eligibility() != null
                        && partition.eligibility().replicas().size() == 1);
    }

    static void assertAll(SluiceClient client, boolean wasKilled) {
        assertThat(client.admin().queryBulkLoad("faulted").reasons())
                .anyMatch(reason -> "MISSING".equals(reason.getStoreFault()));
        StoredDataTest.recall(client.admin(), "lone");
        if (wasKilled) {
            Format7Checks.acceptOnlyCopy(client);
        }
        client.admin().awaitHealthy("lone", (int) StoredDataTest.PATIENCE.toMillis());
        assertThat(StoredDataTest.rows(client, "lone")).isEqualTo(Map.of("both\t", "copies"));
    }
}
