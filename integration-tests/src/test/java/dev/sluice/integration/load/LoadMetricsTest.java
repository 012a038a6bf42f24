package dev.sluice.integration.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the load metrics that servers export to Prometheus. */
@Timeout(180)
@Tag("long")
class LoadMetricsTest {
    private static final int PARTITIONS = 2;

    @TempDir
    private Path directory;

    @Test
    void metricsAndLogTrackDownloadAndPublish() throws Exception {
        try (LogLines log = LogLines.ofAllServers();
                LoadCluster cluster = new LoadCluster(directory)) {
            cluster.create("orders", PARTITIONS);
            cluster.buildSet("orders", PARTITIONS, 1000, "v");
            cluster.start("orders");
            cluster.awaitEnd("orders", BulkLoadStatus.BLS_SUCCEED);
            assertThat(events(log, "orders"))
                    .satisfiesExactly(
                            begins -> assertThat(begins).contains("started: from", "/sets/c/orders in local_service"),
                            published -> assertThat(published).contains("is published"),
                            succeeded -> assertThat(succeeded).contains("succeeded"));
            String load = events(log, "orders").get(0).replaceFirst("^(load \\d+) .*", "$1");
            assertThat(log.containing(load + " Idle -> Waiting"))
                    .as("replicas that name the same load")
                    .hasSize(PARTITIONS * LoadCluster.REPLICA_SERVERS);
            for (HostPort server : cluster.servers()) {
                assertThat(cluster.metric(server, "bulk_load_successful_count_total"))
                        .isEqualTo(PARTITIONS);
                assertThat(cluster.metric(server, "bulk_load_download_file_successful_count_total"))
                        .isEqualTo(PARTITIONS);
                assertThat(cluster.metric(server, "bulk_load_download_file_bytes_total"))
                        .isGreaterThan(10_000);
                assertThat(cluster.metric(server, "bulk_load_failed_count_total"))
                        .isZero();
                assertThat(cluster.metric(server, "bulk_load_download_file_failed_count_total"))
                        .isZero();
                assertThat(cluster.metric(server, "bulk_load_downloading_count"))
                        .isZero();
                assertThat(cluster.metric(server, "bulk_load_running_count")).isZero();
                assertThat(cluster.metric(server, "bulk_load_ingesting_count")).isZero();
                // Always 0, but must exist for dashboards that reference it.
                cluster.metric(server, "bulk_load_ingestion_rejected_write_requests_total");
            }
            HostPort meta = cluster.onebox().layout().metaServers().get(0);
            assertThat(cluster.metric(meta, "healthy_partitions")).isEqualTo(PARTITIONS);

            // Right length, wrong content: only a replica that downloads the file can detect this.
            cluster.buildSet("broken", PARTITIONS, 1000, "v");
            cluster.create("broken", PARTITIONS);
            corruptOneFile(cluster.fileSet("broken"));
            cluster.start("broken");
            cluster.awaitEnd("broken", BulkLoadStatus.BLS_FAILED);
            assertThat(events(log, "broken")).last().asString().contains("failed: ", ".sst");
            double failed = 0;
            double fetches = 0;
            for (HostPort server : cluster.servers()) {
                failed += cluster.metric(server, "bulk_load_failed_count_total");
                fetches += cluster.metric(server, "bulk_load_download_file_failed_count_total");
            }
            assertThat(failed).isPositive();
            assertThat(fetches).isPositive();
            assertThat(cluster.metric(meta, "failed_loads_total")).isEqualTo(1);

            // Only the leader detects a missing manifest.
            Files.delete(cluster.fileSet("orders").resolve("1/bulk_load_metadata"));
            cluster.start("orders");
            cluster.awaitEnd("orders", BulkLoadStatus.BLS_FAILED);
            assertThat(cluster.metric(meta, "failed_loads_total")).isEqualTo(2);
        }
    }

    /** Returns the app's operator-level log lines. */
    private static List<String> events(LogLines log, String app) {
        return log.containing(" of app '" + app + "' (");
    }

    private static void corruptOneFile(Path set) throws Exception {
        try (Stream<Path> files = Files.walk(set)) {
            Path file = files.filter(each -> each.toString().endsWith(".sst"))
                    .findFirst()
                    .orElseThrow();
            Files.write(file, new byte[(int) Files.size(file)]);
        }
    }
}
