package dev.sluice.replica.lifecycle;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryCopyTest {
    private static final Path LOCKS = Path.of("/proc/locks");

    private final FileSystem files = new LocalFileSystem();

    @TempDir
    private Path directory;

    @Test
    void theEngineKeepsItsLockWhileItIsCopied() throws IOException {
        Path from = Files.createDirectory(directory.resolve("from"));
        Path to = directory.resolve("to");
        try (FileChannel file = FileChannel.open(from.resolve("LOCK"), CREATE, WRITE);
                FileLock lock = file.lock()) {
            assumeTrue(isLocked(from.resolve("LOCK")), "the system lists file locks");

            new DirectoryCopy(files, from, to).finish(bytes -> {});

            assertThat(isLocked(from.resolve("LOCK"))).isTrue();
            assertThat(to.resolve("LOCK")).isEmptyFile();
        }
    }

    private boolean isLocked(Path file) throws IOException {
        return Files.exists(LOCKS)
                && Files.readString(LOCKS).contains(":" + files.stat(file).inode() + " ");
    }
}
