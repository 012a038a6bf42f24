package dev.sluice.bulkload.table;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.sst.LayerMerge;
import dev.sluice.bulkload.sst.LayerPatcher;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.LocalFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every written or patched file has an accurate entity filter. */
final class StoredEntityFilterTest {
    private int names;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void withEveryCompression(SstOptions.Compression compression) throws Exception {
        assertFiltered(write(0, 1, compression));
        assertFiltered(write(0, 20_000, compression));
    }

    @Test
    void aFileEndsBeforeItsFilterIsTooLarge() throws Exception {
        List<Path> files = write(0, 3_400_000, SstOptions.Compression.LZ4);
        assertThat(files).hasSize(2);
        for (Path file : files) {
            assertThat(StoredEntityFilter.read(file)).isPresent();
        }
        // The server then rewrites the rows into new files.
        assertThatThrownBy(() -> patch(files.subList(0, 1), 4 * 3_400_000, 900_000))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("too many entities");
    }

    @Test
    void aPatchReplacesAnOverfilledFilter() throws Exception {
        List<Path> doubled = patch(write(0, 5_000, SstOptions.Compression.ZSTD), 1, 5_000);
        assertFiltered(patch(doubled, 2, 10));
    }

    @Test
    void aPatchAddsAMissingFilter() throws Exception {
        Path file = write(4, 20_000, SstOptions.Compression.ZSTD).get(0);
        // Renames the block in the metaindex, which the footer locates.
        byte[] bytes = Files.readAllBytes(file);
        bytes[new String(bytes, ISO_8859_1).lastIndexOf(StoredEntityFilter.NAME)]++;
        ByteSource footer = new ByteSource(bytes, bytes.length - TableFormat.FOOTER_BYTES + 1, 20);
        int offset = (int) footer.varint();
        int length = (int) footer.varint();
        ByteBuffer.wrap(bytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(offset + length + 1, BlockOutput.checksum(bytes, offset, length));
        assertThat(StoredEntityFilter.isIn(Files.write(file, bytes))).isFalse();

        assertFiltered(patch(List.of(file), 1, 100));
    }

    private static void assertFiltered(List<Path> files) throws Exception {
        assertThat(files).hasSize(1);
        StoredEntityFilter filter = StoredEntityFilter.read(files.get(0)).orElseThrow();
        assertThat(StoredEntityFilter.hidesRow(files.get(0), () -> {})).isFalse();
        assertThat(IntStream.range(0, 5_000)
                        .mapToObj(i -> key(4 * i + 3))
                        .filter(key -> filter.covers(key, key.length))
                        .count())
                .isLessThan(100);
    }

    private List<Path> patch(List<Path> layer, int first, int entities) throws Exception {
        try (LayerMerge changes = new LayerMerge(List.of(write(first, entities, SstOptions.Compression.ZSTD)))) {
            return new LayerPatcher(new LocalFileSystem(), number -> newPath(), 64 << 20, written -> {})
                    .apply(layer, changes, new StopSignal());
        }
    }

    /** Writes every fourth id. */
    private List<Path> write(int first, int entities, SstOptions.Compression compression) throws IOException {
        byte[] value = StoredValue.of(0, 0, new byte[1]);
        try (SstWriter writer = new SstWriter(number -> newPath(), new SstOptions(64 << 20, compression))) {
            for (int i = 0; i < entities; i++) {
                writer.add(key(first + 4 * i), value);
            }
            return writer.finish();
        }
    }

    private static byte[] key(int id) {
        return StoredKey.of(ByteBuffer.allocate(Integer.BYTES).putInt(id).array(), new byte[0]);
    }

    private Path newPath() {
        return directory.resolve(names++ + ".sst");
    }
}
