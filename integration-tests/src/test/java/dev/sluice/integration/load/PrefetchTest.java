package dev.sluice.integration.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.client.LoadTargets;
import dev.sluice.client.ScanOptions;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.wire.bulkload.PrefetchBulkLoadRequest;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code sluice load} has the replicas download its files before it starts the load. */
@Tag("long")
final class PrefetchTest extends LoadCommandFixture {
    private static final int PARTITIONS = 2;
    private static final int REPLICAS = 2;
    private static final int ROWS = 60;
    private static final int VALUE_BYTES = 50_000;

    @BeforeEach
    void createApp() {
        client.admin().createApp(app, PARTITIONS, REPLICAS, Map.of("rocksdb.allow_ingest_behind", "true"), true);
        client.admin().awaitHealthy(app, 60_000);
    }

    @AfterEach
    void nothingIsLeft() {
        await().ignoreExceptions().until(() -> prefetched().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"--mode=merge", "--mode=behind", "--mode=replace --changes-only"})
    void eachReplicaDownloadsEachFileOnceAndBeforeTheLoad(String options) throws Exception {
        double before = downloadedBytes();
        Run run = loadAfterPrefetch(
                () -> {
                    assertThat(client.admin().loadHistory(app)).isEmpty();
                    assertThat(client.table(app).count(ScanOptions.all()).join())
                            .isZero();
                },
                options.split(" "));
        run.exits(0);
        assertLoaded();
        assertThat(downloadedBytes() - before)
                .isEqualTo(REPLICAS * run.json().path("bytes").asDouble());
    }

    @Test
    void anAppWithAQuotaPrefetchesOnlyWhatFits() throws Exception {
        shell(0, "set_app_envs --app " + app + " limits.quota_bytes 3000000");
        double before = downloadedBytes();
        load(largeExport(), "--mode=replace").exits(4);
        assertThat(downloadedBytes()).isEqualTo(before);
        shell(0, "set_app_envs --app " + app + " limits.quota_bytes 30000000");
        loadAfterPrefetch(() -> {}, "--mode=replace", "--hash-key=1", "--header")
                .exits(0);
        assertLoaded();
    }

    @Test
    void aRejectedLoadLeavesNoFiles() throws Exception {
        load(export("old", 10 * ROWS), "--mode=replace").exits(0);
        loadAfterPrefetch(() -> {}, "--mode=replace").exits(3);
        await().ignoreExceptions().until(() -> prefetched().isEmpty());
        assertRows("old", 10 * ROWS);
    }

    @Test
    void aHeldLoadPublishesThePrefetchedFiles() throws Exception {
        loadAfterPrefetch(() -> {}, "--mode=replace", "--hold", "--discard-writes")
                .exits(0);
        assertThat(client.table(app).count(ScanOptions.all()).join()).isZero();
        shell(0, "publish_bulk_load -a " + app + " --watch");
        assertLoaded();
    }

    /** The files are too small to be prefetched. A power loss can damage them like this, because they are not fsynced. */
    @Test
    void aSetThatIsDamagedAfterItsBuildFailsItsLoadAndTheRerunRebuildsIt() throws Exception {
        String[] arguments = withAppAndRoot(export("a", 10));
        StringWriter err = afterBuild(() -> {
            Path file = files(".sst").get(0);
            assertThat(file.resolveSibling("bulk_load_metadata")).content(UTF_8).doesNotContain("md5");
            Files.write(file, new byte[(int) Files.size(file)]);
        });
        assertThat(run(onebox, err, arguments).exits(4).err()).contains("expected crc32c");
        assertRows("a", 0);
        run(onebox, arguments).exits(0);
        assertRows("a", 10);
    }

    @Test
    void aDryRunDownloadsNothing() throws Exception {
        double before = downloadedBytes();
        load(largeExport(), "--dry-run").exits(0);
        assertThat(downloadedBytes()).isEqualTo(before);
    }

    @Test
    void invalidHintsAreRefused() {
        byte[] manifest = new Manifest(List.of(new SstFile(new SstFileName("a.sst"), 1, "0".repeat(32)))).toJson();
        String escaping = new String(manifest, UTF_8).replace("a.sst", "../a.sst");
        PrefetchBulkLoadRequest valid = new PrefetchBulkLoadRequest(
                app,
                PARTITIONS,
                OneboxLayout.PROVIDER,
                root().toString(),
                "run",
                Map.of(0, ByteBuffer.wrap(manifest)),
                false,
                false);
        Map.of(
                        "with 4 partitions", valid.deepCopy().setPartitionCount(4),
                        "elsewhere", valid.deepCopy().setProvider("elsewhere"),
                        "must not be '.' or '..'", valid.deepCopy().setRootPath("a/../b"),
                        "partition 2, expected 0 to 1",
                                valid.deepCopy().setManifests(Map.of(2, ByteBuffer.wrap(manifest))),
                        "file name", valid.deepCopy().setManifests(Map.of(0, UTF_8.encode(escaping))),
                        "limit of 256 files", valid.deepCopy().setManifests(Map.of(0, ByteBuffer.allocate(3 << 20))))
                .forEach((message, request) -> assertThatThrownBy(
                                () -> new LoadTargets(client.admin()).prefetch(request))
                        .hasMessageContaining(message));
    }

    /** Suspends the command after its build until every replica has its file, and runs the check. */
    private Run loadAfterPrefetch(Runnable check, String... options) throws IOException {
        StringWriter err = afterBuild(() -> {
            await().ignoreExceptions().until(() -> prefetched().size() == PARTITIONS * REPLICAS);
            check.run();
        });
        Run run = run(
                onebox,
                err,
                withAppAndRoot(Stream.concat(Stream.of(largeExport()), Stream.of(options))
                        .toArray(String[]::new)));
        assertThat(run.err()).startsWith("built ");
        return run;
    }

    /** Returns a standard error that runs the action between the build and the start of the load. */
    private static StringWriter afterBuild(ThrowingCallable action) {
        return new StringWriter() {
            @Override
            public void write(String text, int offset, int length) {
                super.write(text, offset, length);
                if (text.startsWith("built ")) {
                    assertThatCode(action).doesNotThrowAnyException();
                }
            }
        };
    }

    private String largeExport() throws IOException {
        StringBuilder text = new StringBuilder("hash_key,value\n");
        for (int row = 0; row < ROWS; row++) {
            text.append("key" + row + "," + value(row) + "\n");
        }
        return Files.writeString(directory.resolve("large.csv"), text).toString();
    }

    private static String value(int row) {
        byte[] bytes = new byte[VALUE_BYTES];
        new Random(row).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private void assertLoaded() {
        for (int row = 0; row < ROWS; row++) {
            assertThat(client.table(app)
                            .get(("key" + row).getBytes(UTF_8), new byte[0])
                            .join())
                    .contains(value(row).getBytes(UTF_8));
        }
    }

    private static List<Path> prefetched() throws IOException {
        return filesIn(shared, ".sst").stream()
                .filter(path -> path.toString().contains("/prefetch-") && Files.isRegularFile(path))
                .toList();
    }

    private static double downloadedBytes() throws IOException, InterruptedException {
        return Scrape.of(onebox.layout().replicaServers()).sum("bulk_load_download_file_bytes_total");
    }
}
