package dev.sluice.shell.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.work.StoppedException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileFingerprinterTest {
    private final RunConsole terminal = new RunConsole(new PrintWriter(Writer.nullWriter()), false);

    @TempDir
    private Path directory;

    @Test
    void theFingerprintCoversThePathAndEveryByteOfEachFile() throws Exception {
        Random random = new Random(1);
        List<Path> files = new ArrayList<>();
        ByteArrayOutputStream covered = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(covered);
        for (int size : new int[] {0, 1, 256 << 10, 600_000 + random.nextInt(1000)}) {
            byte[] content = new byte[size];
            random.nextBytes(content);
            Path file = Files.write(directory.resolve(size + ".tsv"), content);
            files.add(file);
            byte[] name = file.toString().getBytes(UTF_8);
            out.writeLong(name.length);
            out.write(name);
            out.write(content);
            out.writeLong(covered.size());
        }
        CRC32 first = new CRC32();
        first.update(covered.toByteArray());
        CRC32C second = new CRC32C();
        second.update(covered.toByteArray());

        assertThat(fingerprint(files).fingerprint())
                .isEqualTo(
                        String.format(Locale.ROOT, "%d-%08x%08x", covered.size(), first.getValue(), second.getValue()));
    }

    @Test
    void aReadErrorAndAnInterruptionReachTheCaller() {
        assertThatThrownBy(() -> fingerprint(List.of(directory.resolve("missing"))))
                .isInstanceOf(NoSuchFileException.class);

        terminal.stop().stop();
        assertThatThrownBy(() -> fingerprint(List.of())).isInstanceOf(StoppedException.class);
    }

    /** Loads of earlier releases are known by a checksum of all bytes in sequence, as local files still are. */
    @Test
    void remoteFilesHaveTheIdentityOfASequentialRead() throws Exception {
        BlockStore store = LocalBlockStore.below(Path.of("/"));
        try (StoreFileSystem bucket = new StoreFileSystem("", store, new Patience(terminal.stop()), directory)) {
            List<Path> local = new ArrayList<>();
            for (int size : new int[] {0, 1, 2 << 20, (2 << 20) + 1, (4096 + 640) << 10, 7_000_001}) {
                byte[] content = new byte[size];
                new Random(size).nextBytes(content);
                Path file = Files.write(directory.resolve(size + ".tsv"), content);

                local.add(file);
            }
            List<Path> remote =
                    local.stream().map(file -> bucket.getPath(file.toString())).toList();
            try (FileFingerprinter running = new FileFingerprinter(remote)) {
                assertThat(Files.readAllBytes(remote.get(4))).isEqualTo(Files.readAllBytes(local.get(4)));
                assertThat(running.await(terminal)).isEqualTo(fingerprint(local));
            }
        }
    }

    private InputIdentity fingerprint(List<Path> files) throws Exception {
        try (FileFingerprinter fingerprinter = new FileFingerprinter(files)) {
            return fingerprinter.await(terminal);
        }
    }
}
