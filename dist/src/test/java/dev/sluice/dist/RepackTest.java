package dev.sluice.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars of a package do not depend on the umask of whoever builds it. */
@Tag("process")
class RepackTest {
    @TempDir
    Path directory;

    @Test
    void jarsThatDifferInModesBecomeEqualAndKeepTheirManifest() throws Exception {
        Path open = jar("rw-r--r--");
        Path strict = jar("rw-------");

        Process repack = new ProcessBuilder(
                        "src/archive/repack", System.getProperty("java.home"), open.toString(), strict.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();

        assertThat(repack.waitFor()).isZero();
        assertThat(strict).hasSameBinaryContentAs(open);
        try (JarFile repacked = new JarFile(strict.toFile())) {
            assertThat(repacked.getManifest().getMainAttributes().getValue("Implementation-Version"))
                    .isEqualTo("7");
        }
    }

    private Path jar(String mode) throws IOException {
        Path jar = directory.resolve(mode + ".jar");
        try (FileSystem files =
                FileSystems.newFileSystem(jar, Map.of("create", true, "enablePosixFileAttributes", true))) {
            Path manifest = Files.createDirectory(files.getPath("META-INF")).resolve("MANIFEST.MF");
            Files.writeString(manifest, "Implementation-Version: 7\n");
            Files.setPosixFilePermissions(manifest, PosixFilePermissions.fromString(mode));
        }
        return jar;
    }
}
