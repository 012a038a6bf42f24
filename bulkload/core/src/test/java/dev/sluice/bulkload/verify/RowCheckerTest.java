package dev.sluice.bulkload.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.table.Codec;
import dev.sluice.bulkload.table.TableRows;
import dev.sluice.bulkload.table.TableWriter;
import dev.sluice.bulkload.table.UnsupportedTableLayoutException;
import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowCheckerTest {
    private static final VerifyRequest REQUEST = new VerifyRequest(
            new Manifest(List.of()), file -> Path.of("unused"), 0, 2, VerifyMode.FULL, false, 1_800_000_000_000L);

    @Test
    void checkingByEntityFindsWhatCheckingEachRowFinds(@TempDir Path directory) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        TableWriter writer = new TableWriter(out, Codec.NONE, 4096, null);
        int rows = 0;
        for (String hashKey : List.of("", "k0", "k1", "k2", "k3", "k4", "k5", "k6", "k7")) {
            for (String name : List.of("a", "a1", "a2", "a3", "b_with_a_long_name", "c", "é")) {
                byte[] key = StoredKey.of(hashKey.getBytes(UTF_8), name.getBytes(UTF_8));
                if (rows < 22 && PartitionHash.partitionIndex(PartitionHash.ofStoredKey(key), 2) == 0) {
                    writer.add(key, StoredValue.of(0, 0, new byte[++rows == 12 ? 120 : rows % 2]));
                }
            }
        }
        writer.finish();
        byte[] right = out.toByteArray();
        Set<String> verdicts = new TreeSet<>();
        try (FileSystem.File file = new LocalFileSystem().open(Files.write(directory.resolve("rows.sst"), right))) {
            for (int at = 0; at < 800; at++) {
                for (int value : new int[] {0, 8, 0x7f, 0xff, right[at] - 1, right[at] + 1, right[at]}) {
                    file.write(ByteBuffer.wrap(new byte[] {(byte) value}), at);
                    String expected = verdict(file, false);
                    assertThat(verdict(file, true)).as("%d at %d", value, at).isEqualTo(expected);
                    verdicts.add(expected);
                }
            }
        }
        assertThat(String.join("\n", verdicts))
                .contains(
                        rows + " rows",
                        "occurs twice",
                        "is not sorted",
                        "belongs to partition",
                        "has a timetag",
                        "shorter than the header",
                        "is not a put");
    }

    private static String verdict(FileSystem.File file, boolean byEntity) throws IOException {
        RowChecker checker = new RowChecker("rows.sst", REQUEST, null);
        try {
            TableRows rows = new TableRows(file, false);
            while (rows.nextBlock()) {
                if (byEntity) {
                    checker.checkBlock(rows);
                }
                while (rows.nextRow()) {
                    checker.check(
                            rows.keyArray(),
                            rows.keyLength(),
                            rows.valueArray(),
                            rows.valueOffset(),
                            rows.valueLength());
                }
            }
            return checker.rows() + " rows";
        } catch (SourceException | UnsupportedTableLayoutException e) {
            return e.toString();
        }
    }
}
