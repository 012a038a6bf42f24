package dev.sluice.integration.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.CheckpointStatus;
import dev.sluice.client.Checkpoints;
import dev.sluice.common.HostPort;
import dev.sluice.replica.load.LoadSettings;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** S3.5 with real threads. Opening a named pipe blocks and ignores interrupts, like a file on a hung mount. */
@Tag("long")
final class HangingStoreTest {
    private static final int PARTITIONS = 8;
    private static final int ROWS = 100;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final List<Path> pipes = new ArrayList<>();

    @TempDir
    private Path directory;

    @Test
    void appsWhoseFilesHangBlockNoOtherAppInTheSameStore() throws Exception {
        try (LoadCluster cluster = new LoadCluster(directory)) {
            cluster.makeHealthy();
            for (String app : List.of("saving", "loading", "healthy")) {
                cluster.create(app, PARTITIONS);
            }
            try {
                hangCheckpointAndListing(cluster, "saving");
                hangLoad(cluster, "loading");

                cluster.buildSet("healthy", PARTITIONS, ROWS, "value-");
                cluster.start("healthy");
                cluster.awaitEnd("healthy", BulkLoadStatus.BLS_SUCCEED);
                assertThat(checkpoint(cluster, "healthy").rows()).isEqualTo(ROWS);

                assertThat(cluster.client()
                                .admin()
                                .checkpoints()
                                .query("saving")
                                .orElseThrow()
                                .isEnded())
                        .isFalse();
                assertThat(cluster.query("loading").isEnded()).isFalse();
            } finally {
                releasePipes();
            }
        }
    }

    private String backups(String app) {
        return directory.resolve("backups").resolve(app).toString();
    }

    private CheckpointStatus checkpoint(LoadCluster cluster, String app) {
        Checkpoints checkpoints = cluster.client().admin().checkpoints();
        checkpoints.start(app, backups(app));
        return await().atMost(PATIENCE).until(() -> checkpoints.query(app).orElseThrow(), CheckpointStatus::isEnded);
    }

    /** The writers of an incremental checkpoint and the leader's listing both read the description of the previous one. */
    private void hangCheckpointAndListing(LoadCluster cluster, String app) throws Exception {
        assertThat(checkpoint(cluster, app).failure()).isEmpty();
        replaceWithPipes(Path.of(backups(app)), "bulk_load_info");
        cluster.client().admin().checkpoints().start(app, backups(app));
        for (int request = 0; request < 10; request++) {
            var _ = cluster.client().adminAsync().checkpoints().list(app);
        }
    }

    /** The manifests hang once the leader has read them. */
    private void hangLoad(LoadCluster cluster, String app) throws Exception {
        cluster.buildSet(app, PARTITIONS, ROWS, "value-");
        setSlots(cluster, 0);
        cluster.start(app);
        for (HostPort server : cluster.servers()) {
            await().atMost(PATIENCE).until(() -> cluster.metric(server, "bulk_load_waiting_count") > 0);
        }
        replaceWithPipes(cluster.fileSet(app), "bulk_load_metadata");
        setSlots(cluster, LoadSettings.DOWNLOADING_COUNT_MAX.defaultValue());
    }

    private static void setSlots(LoadCluster cluster, int count) {
        cluster.servers()
                .forEach(server ->
                        cluster.command(server, LoadSettings.DOWNLOADING_COUNT_COMMAND, Integer.toString(count)));
    }

    private void replaceWithPipes(Path root, String namePrefix) throws IOException, InterruptedException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(root)) {
            files = all.filter(file -> String.valueOf(file.getFileName()).startsWith(namePrefix))
                    .toList();
        }
        List<String> command = new ArrayList<>(List.of("mkfifo"));
        for (Path file : files) {
            Files.delete(file);
            command.add(file.toString());
        }
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        pipes.addAll(files);
    }

    private void releasePipes() throws IOException {
        for (Path pipe : pipes) {
            try (RandomAccessFile ignored = new RandomAccessFile(pipe.toFile(), "rw")) {
                Files.delete(pipe);
            }
        }
    }
}
