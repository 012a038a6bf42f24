package dev.sluice.bulkload.parquet;

import static dev.sluice.bulkload.parquet.TestFile.header;
import static dev.sluice.bulkload.parquet.TestFile.plain;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import dev.sluice.bulkload.build.Columns;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What particular writers add to the format, or get wrong. */
class WriterQuirksTest {
    private static final String VALUE = "required BYTE_ARRAY value UTF8";

    @TempDir
    Path directory;

    private List<String> read(TestFile file, String key, String value) throws IOException {
        return read(file.write(directory.resolve("rows.parquet")), new Columns(key, "", value, ""));
    }

    private static List<String> read(Path input, Columns columns) throws IOException {
        return TestFile.read(input, columns, bytes -> new String(bytes, UTF_8));
    }

    @Test
    void aNamedRangeIndexOfPandasIsAColumn() throws Exception {
        assertThat(read(indexed("\"id\"", 100, 102, 1), "id", "*"))
                .containsExactly("100||{\"value\":\"a\",\"id\":100}|0", "101||{\"value\":\"b\",\"id\":101}|0");
        assertThat(read(indexed("\"id\"", 2, -2, -3), "id", "value")).containsExactly("2||a|0", "-1||b|0");
        for (String name : List.of("null", "\"value\"")) {
            assertThat(read(indexed(name, 0, 2, 1), "value", "*")).startsWith("a||{\"value\":\"a\"}|0");
        }
        assertThatThrownBy(() -> read(indexed("\"id\"", 0, 3, 1), "id", "value"))
                .as("one part of a larger frame")
                .hasMessageContaining("no column id");
    }

    private static TestFile indexed(String name, int start, int stop, int step) throws IOException {
        String metadata = String.format(Locale.ROOT, """
                {"index_columns": [{"kind": "range", "name": %s, "start": %s, "stop": %s, "step": %s}],
                "attributes": {"mean": NaN}}""", name, start, stop, step);
        return new TestFile(2, 1, VALUE).metadata("pandas", metadata).column("", "", "a", "b");
    }

    /** Polars 1.44 wrote the file, with the Int128 -2^100 and the UInt128 2^128 - 2. */
    @Test
    void wideIntegersOfPolarsAreNumbers() throws Exception {
        try (InputStream in = WriterQuirksTest.class.getResourceAsStream("polars.parquet")) {
            assertThat(TestFile.wholeRows(Files.write(directory.resolve("rows.parquet"), in.readAllBytes()), 1024))
                    .containsExactly(
                            "{\"s\":-1267650600228229401496703205376,\"u\":340282366920938463463374607431768211454}");
        }
    }

    @Test
    void parquetNeedsNoExtension() throws Exception {
        for (String name : List.of("000000_0", "000001_0", "frame.parquet.gzip")) {
            new TestFile(1, 1, VALUE).column("", "", name).write(directory.resolve("table/" + name));
        }
        Columns columns = new Columns("value", "", "value", "");
        assertThat(read(directory, columns))
                .containsExactly(
                        "000000_0||000000_0|0", "000001_0||000001_0|0", "frame.parquet.gzip||frame.parquet.gzip|0");

        Files.createDirectory(directory.resolve("_delta_log"));
        assertThatThrownBy(() -> read(directory.resolve("table/000000_0"), columns))
                .hasMessageContaining("Delta Lake");
    }

    @Test
    void anEmptyFrameAmongThePartsHasNoRows() throws Exception {
        new TestFile(0, 0).write(directory.resolve("0.parquet"));
        new TestFile(1, 1, VALUE).column("", "", "a").write(directory.resolve("1.parquet"));
        assertThat(read(directory, new Columns("value", "", "value", ""))).containsExactly("a||a|0");
    }

    @Test
    void aTextExportThatWasConvertedToParquetIsDecoded() throws Exception {
        TestFile file = new TestFile(2, 3, "required BYTE_ARRAY hash_key", VALUE, "optional BYTE_ARRAY sluice_encoding")
                .column("", "", "'=1", "'b")
                .column("", "", "eA==", "eA==")
                .column("", "10", "hash_key=apostrophe value=base64");
        assertThat(read(file, "hash_key", "value")).containsExactly("=1||x|0", "'b||eA==|0");
    }

    @Test
    void hiveDeclaresTheCalendarOfItsDates() throws Exception {
        for (boolean isProleptic : List.of(false, true)) {
            TestFile file = new TestFile(1, 1, "required INT32 d DATE")
                    .metadata("writer.date.proleptic", Boolean.toString(isProleptic))
                    .column("", "", isProleptic ? -719_162 : -719_164);
            assertThat(read(file, "d", "d")).containsExactly("0001-01-01||0001-01-01|0");
        }
    }

    @Test
    void oldArrowCompressesPagesThatItMarksAsUncompressed() throws Exception {
        byte[] page = plain("a");
        for (boolean isOld : List.of(false, true)) {
            PageHeader header = new PageHeader(PageType.DATA_PAGE_V2, page.length, 0)
                    .setData_page_header_v2(
                            new DataPageHeaderV2(1, 0, 1, Encoding.PLAIN, 0, 0).setIs_compressed(false));
            TestFile file = new TestFile(1, 1, VALUE)
                    .writer(isOld ? "parquet-cpp version 1.5.1-SNAPSHOT" : "parquet-cpp-arrow version 20.0.0")
                    .chunk(1, CompressionCodec.ZSTD)
                    .add(header, isOld ? Zstd.compress(page) : page);
            assertThat(read(file, "value", "value")).containsExactly("a||a|0");
        }
    }

    @Test
    void oldParquetMrSharesPrefixesAcrossPages() throws Exception {
        byte[] first = plain(oneDelta(0), oneDelta(3), "abc".getBytes(UTF_8));
        byte[] second = plain(oneDelta(2), oneDelta(1), "x".getBytes(UTF_8));
        TestFile file = new TestFile(2, 1, VALUE)
                .chunk(2, CompressionCodec.UNCOMPRESSED)
                .add(header(1, Encoding.DELTA_BYTE_ARRAY, first.length), first)
                .add(header(1, Encoding.DELTA_BYTE_ARRAY, second.length), second);
        assertThat(read(file, "value", "value")).containsExactly("abc||abc|0", "abx||abx|0");
    }

    /** A block size of 128, 4 miniblocks, a count of 1, and the value. */
    private static byte[] oneDelta(int value) {
        return new byte[] {(byte) 0x80, 1, 4, 1, (byte) (2 * value)};
    }

    @Test
    void aDictionaryNeedsNoOffsetAndIdsOfWidthZeroNeedNoRuns() throws Exception {
        byte[] entries = plain("a");
        PageHeader dictionary = new PageHeader(PageType.DICTIONARY_PAGE, entries.length, 0)
                .setDictionary_page_header(new DictionaryPageHeader(1, Encoding.PLAIN));
        TestFile file = new TestFile(2, 1, VALUE)
                .chunk(2, CompressionCodec.UNCOMPRESSED)
                .add(dictionary, entries)
                .add(header(2, Encoding.PLAIN_DICTIONARY, 1), new byte[1]);
        assertThat(read(file, "value", "value")).containsExactly("a||a|0", "a||a|0");
    }
}
