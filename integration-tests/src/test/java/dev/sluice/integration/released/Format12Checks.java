package dev.sluice.integration.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.integration.redis.RespClient;
import dev.sluice.integration.redis.TestGateway;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The part of {@link StoredDataTest} that uses what format version 12 added to the stored data. */
final class Format12Checks {
    private Format12Checks() {}

    static void assertAll(Path directory, SluiceClient client, List<HostPort> metaServers) throws Exception {
        Format10Checks loads = new Format10Checks(directory, client);
        Map<String, String> rows = Format7Checks.rowsOfSet("monday");
        rows.put("load10\tadded", "written");
        loads.load("inherited", "monday", LoadMode.REPLACE, rows);

        try (TestGateway gateway = TestGateway.writing(metaServers);
                RespClient redis = new RespClient(gateway.port())) {
            assertThat(redis.ask("HDEL", "inherited:load10", "s10")).isEqualTo(":1");
            assertExpiresInDays(redis, "inherited:load10", 364);

            assertExpiresInDays(redis, "renewing:ada", 364);
            assertThat(redis.ask("HINCRBY", "renewing:ada", "visits", "1")).isEqualTo(":2");
            assertExpiresInDays(redis, "renewing:ada", 365);
        }

        String result = new Format8Checks(directory, client, metaServers)
                .load(
                        directory.resolve("sets/second_build/here/finished").toString(),
                        "--app=finished",
                        "--mode=replace",
                        "--if-newer",
                        "--as-of=" + loads.timeOf("finished", "first_build"));
        assertThat(result).isEqualTo("already_served");
    }

    private static void assertExpiresInDays(RespClient redis, String key, int days) throws Exception {
        assertThat(Duration.ofSeconds(Long.parseLong(redis.call("TTL", key).text())))
                .as(key)
                .isCloseTo(Duration.ofDays(days), Duration.ofHours(1));
    }
}
