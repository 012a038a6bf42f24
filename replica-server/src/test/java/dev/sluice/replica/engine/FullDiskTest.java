package dev.sluice.replica.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests engines on a 48 MiB file system that other files fill up. */
@Tag("long")
class FullDiskTest {
    private static final int ENGINES = 6;
    private static final int ROWS = 50;
    private static final EngineOptions OPTIONS = new EngineOptions(4 << 20, 256 << 20, 1 << 20, 4, 0);

    @TempDir
    Path directory;

    private boolean mounted;

    @AfterEach
    void unmount() throws Exception {
        if (mounted) {
            assertThat(run("umount", disk().toString())).isZero();
        }
    }

    /** Unguarded, RocksDB retries flushes requested on a full disk forever, and then cannot even be closed. */
    @Test
    void constantlyFlushedEnginesResumeOnceSpaceIsFreedAndCanBeClosed() throws Exception {
        Files.createDirectories(disk());
        mounted = run("mount", "-t", "tmpfs", "-o", "size=48m", "sluice-test", disk().toString()) == 0;
        assumeTrue(mounted, "NOT TESTED: a full disk, since this user may not mount a small file system (needs root)");
        try (RocksEngineFactory factory = new RocksEngineFactory(OPTIONS)) {
            List<Engine> engines = new ArrayList<>();
            for (int i = 0; i < ENGINES; i++) {
                engines.add(factory.open(disk().resolve("engine" + i), false));
            }
            Path others = disk().resolve("others");
            Files.write(
                    others, new byte[Math.toIntExact(Files.getFileStore(disk()).getUsableSpace() - (64 << 10))]);
            engines.forEach(FullDiskTest::write);
            engines.forEach(
                    engine -> assertThatThrownBy(engine.maintenance()::flush).hasMessageContaining("No space left"));

            Files.delete(others);
            List<Engine> failing = new ArrayList<>(engines);
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                failing.removeIf(FullDiskTest::flushes);
                return failing.isEmpty();
            });
            for (Engine engine : engines) {
                engine.close();
                assertThat(engine.awaitClosed(10_000)).isTrue();
            }
        }
    }

    private static void write(Engine engine) {
        Random random = new Random(1);
        for (int row = 1; row <= ROWS; row++) {
            byte[] value = new byte[10_000];
            random.nextBytes(value);
            engine.writer().apply(row, List.of(new RowChange(("key" + row).getBytes(StandardCharsets.UTF_8), value)));
        }
    }

    private static boolean flushes(Engine engine) {
        try {
            return engine.maintenance().flush() == ROWS;
        } catch (EngineException e) {
            return false;
        }
    }

    private Path disk() {
        return directory.resolve("disk");
    }

    private int run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start()
                .waitFor();
    }
}
