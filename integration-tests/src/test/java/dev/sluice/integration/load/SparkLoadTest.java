package dev.sluice.integration.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.shell.load.LoadCommand;
import dev.sluice.testing.Programs;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** End-to-end test from a Spark job with failing tasks to rows that clients read. */
@Tag("long")
@Tag("soak")
@Tag("extended")
class SparkLoadTest {
    private static final String APP = "sparked";
    private static final int PARTITIONS = 4;
    private static final int ROWS = 5_000;

    /** The Spark module's build output, which has the job's class path. Spark is not on this module's class path. */
    private static final Path SINK =
            Path.of("..", "bulkload", "spark", "target").toAbsolutePath();

    @TempDir
    Path directory;

    @Test
    void everyRowOfAJobIsReadByClients() throws Exception {
        try (LoadCluster cluster = new LoadCluster(directory)) {
            cluster.create(APP, PARTITIONS);
            Path set = cluster.fileSet(APP);
            Path table = cluster.fileSet("users");
            run(
                    set.toUri().toString(),
                    Integer.toString(PARTITIONS),
                    Integer.toString(ROWS),
                    table.toUri().toString());
            cluster.start(APP);
            cluster.awaitEnd(APP, BulkLoadStatus.BLS_SUCCEED);
            List<CompletableFuture<Optional<byte[]>>> reads = new ArrayList<>();
            for (int i = 0; i < ROWS; i++) {
                byte[] key = ("user" + i).getBytes(StandardCharsets.UTF_8);
                reads.add(cluster.client().table(APP).get(key, new byte[0]));
            }
            for (int i = 0; i < ROWS; i++) {
                byte[] value = reads.get(i).get(60, TimeUnit.SECONDS).orElseThrow();
                assertThat(new String(value, StandardCharsets.UTF_8)).isEqualTo("spark-" + i);
            }
            assertThat(cluster.rowsThatAllReplicasAgreeOn(APP, PARTITIONS)).isEqualTo(ROWS);

            // The recipe of spark.md.
            assertThat(new CommandLine(new LoadCommand())
                            .execute(
                                    table.toString(),
                                    "--app=users",
                                    "--mode=replace",
                                    "--meta="
                                            + cluster.client()
                                                    .admin()
                                                    .metaServers()
                                                    .get(0)))
                    .isZero();
            assertThat(cluster.rowsThatAllReplicasAgreeOn("users", PARTITIONS)).isEqualTo(200);
            assertThat(cluster.client()
                            .table("users")
                            .get("42".getBytes(StandardCharsets.UTF_8), "seen".getBytes(StandardCharsets.UTF_8))
                            .get(60, TimeUnit.SECONDS)
                            .orElseThrow())
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo("2024-01-05 12:00:00+00");
        }
    }

    private void run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Programs.oldestJava());
        command.addAll(List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m"));
        command.add("-Djava.io.tmpdir=" + Files.createDirectory(directory.resolve("spark")));
        command.addAll(List.of(readJobOutput("test-jvm-options.txt").split(" ", -1)));
        command.add("-cp");
        command.add(String.join(
                File.pathSeparator,
                SINK.resolve("test-classes").toString(),
                SINK.resolve("classes").toString(),
                readJobOutput("test-classpath.txt")));
        command.add("dev.sluice.bulkload.spark.FlakyJob");
        command.addAll(List.of(arguments));
        Path log = directory.resolve("spark.log");
        Process job = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(log.toFile()))
                .start();
        try {
            assertThat(job.waitFor(120, TimeUnit.SECONDS)).isTrue();
            assertThat(job.exitValue()).as(() -> tail(log)).isZero();
            assertThat(Files.readString(log)).contains("the first attempt of task 2 fails");
        } finally {
            job.destroyForcibly();
        }
    }

    private static String readJobOutput(String name) throws IOException {
        return Files.readString(SINK.resolve(name)).strip();
    }

    private static String tail(Path log) {
        try {
            String text = Files.readString(log);
            return text.substring(Math.max(0, text.length() - 4_000));
        } catch (IOException e) {
            return e.toString();
        }
    }
}
