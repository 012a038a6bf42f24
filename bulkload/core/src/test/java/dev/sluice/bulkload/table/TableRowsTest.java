package dev.sluice.bulkload.table;

import static dev.sluice.bulkload.table.Tables.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.Options;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;

class TableRowsTest {
    private static final int FIRST_SEED = Integer.getInteger("sluice.seeds.first", 0);

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void readsTheWrittenRows(Codec codec) throws Exception {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + 30; seed++) {
            Map<byte[], byte[]> rows = Tables.rows(new Random(seed));
            List<ByteBuffer> expected = new ArrayList<>();
            rows.forEach((key, value) -> expected.addAll(List.of(ByteBuffer.wrap(key), ByteBuffer.wrap(value))));

            assertThat(read(write(rows, codec, BLOCK_BYTES)))
                    .as("seed %d", seed)
                    .isEqualTo(expected);
        }
    }

    @Test
    void recognizesOurFilesByTheirTableProperties() throws Exception {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(write(zeros(1, 1), Codec.NONE, BLOCK_BYTES).toString());

            assertThat(TableRows.canRead(reader.getTableProperties())).isTrue();
            TableProperties otherIndex = reader.getTableProperties();
            otherIndex.getUserCollectedProperties().put("rocksdb.block.based.table.index.type", "\3");
            assertThat(TableRows.canRead(otherIndex)).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void allocatesNoMemoryForALargeBlock(Codec codec) throws Exception {
        Path file = write(zeros(1, 5 << 20), codec, BLOCK_BYTES);

        assertThatThrownBy(() -> read(file))
                .isInstanceOf(UnsupportedTableLayoutException.class)
                .hasMessage("a block exceeds the size limit");
    }

    @ParameterizedTest
    @EnumSource
    void handlesAnyCorruptByte(Codec codec) throws Exception {
        Path file = write(zeros(40, 3), codec, 400);
        byte[] right = Files.readAllBytes(file);
        List<Throwable> ends = new ArrayList<>();
        try (FileSystem.File open = new LocalFileSystem().open(file)) {
            for (int at = 0; at < right.length; at++) {
                for (int value : new int[] {0, 0x7f, 0xff, right[at] + 1, right[at]}) {
                    open.write(ByteBuffer.wrap(new byte[] {(byte) value}), at);
                    ends.add(catchThrowable(() -> read(file)));
                }
            }
        }

        assertThat(ends)
                .filteredOn(end -> end != null)
                .hasOnlyElementsOfType(UnsupportedTableLayoutException.class)
                .extracting(Throwable::getMessage)
                .contains(
                        "an entry is not a put with sequence number 0",
                        "a length exceeds the bounds of its block",
                        "the data blocks are not contiguous");
    }

    private static Map<byte[], byte[]> zeros(int count, int valueBytes) {
        Map<byte[], byte[]> rows = Tables.noRows();
        for (int i = 0; i < count; i++) {
            rows.put(new byte[] {7, (byte) i}, new byte[valueBytes]);
        }
        return rows;
    }

    private Path write(Map<byte[], byte[]> rows, Codec codec, int blockBytes) throws Exception {
        return Tables.write(directory.resolve("rows.sst"), rows, codec, blockBytes);
    }

    private static List<ByteBuffer> read(Path path) throws Exception {
        List<ByteBuffer> found = new ArrayList<>();
        try (FileSystem.File file = new LocalFileSystem().openForRead(path)) {
            TableRows rows = new TableRows(file, false);
            while (rows.nextBlock()) {
                while (rows.nextRow()) {
                    int value = rows.valueOffset();
                    found.add(ByteBuffer.wrap(Arrays.copyOf(rows.keyArray(), rows.keyLength())));
                    found.add(
                            ByteBuffer.wrap(Arrays.copyOfRange(rows.valueArray(), value, value + rows.valueLength())));
                }
            }
        }
        return found;
    }
}
