package dev.sluice.bulkload.input;

import static dev.sluice.bulkload.input.Inputs.read;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.input.text.RecordReader;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Unreadable lines at the start of a table. The inputs are in Latin-1, and a slash stands for a line end. */
final class BadHeaderTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            b.csv | sku,price £/a,1/b,2              | 1   | --encoding
            b.csv | sku;price £/a;1,5/b;2,5          | 1   | --encoding
            b.csv | ,£/a,1/b,2                       | 1   | --encoding
            b.tsv | sku\tprice £/a\t1/b\t2           | 1   | --encoding
            b.csv | sku,"price" net/a,1/b,2          | 1   | text after a closing quote
            b.csv | "sku,price/a,1/b,2               | 1   | a quote is not closed
            b.csv | a,"£1,5"/sku,price/b,2           | sku | --encoding
            b.csv | Prices,May/sku,price £,n/a,1,x   | sku | --encoding
            """)
    void aBadLineThatMayBeTheHeaderOrDataFailsTheBuild(String name, String text, String key, String advice)
            throws Exception {
        write("a.csv", "sku,price/z,9");
        write(name, text);

        assertThatThrownBy(() -> read(directory, columns(key))).hasMessageContainingAll(name, advice);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Prices in £          | 1
            Prices in £,         | 1
            "Best" prices        | 1
            Prices in £,         | sku
            Prices, in £, of May | sku
            """)
    void aBadTitleIsSkipped(String title, String key) throws Exception {
        assertThat(read(write("a.csv", title + "/sku,price/a,1"), columns(key))).containsExactly("a||1|0");
    }

    @Test
    void aHeaderWithAnotherDelimiterIsNoTitle() throws Exception {
        assertThat(read(write("a.csv", "sku;price/a;1,5"), columns("1"))).containsExactly("a||1,5|0");
        assertThat(read(write("a.csv", "\"sku\";\"price\"/a;1/b;2,5"), columns("1")))
                .containsExactly("a||1|0", "b||2,5|0");
        assertThat(read(write("a.csv", "Prices; May/sku,price/a,1"), columns("1")))
                .containsExactly("a||1|0");
    }

    @Test
    void aLargeInputWithoutADecodableLineNamesTheEncoding() throws Exception {
        Path file = write("a.csv", "sku,£/".repeat(RecordReader.RECORD_BYTES_MAX / 5));

        assertThatThrownBy(() -> read(file, columns("sku"))).hasMessageContaining("--encoding");
    }

    @Test
    void aSampleSkipsABadTitleButNoBadHeader() throws Exception {
        try (RowSource rows = Inputs.open(write("a.csv", "In £/sku,price/a,1/b,2"), Columns.DEFAULTS)) {
            assertThat(InputSamples.of(rows).orElseThrow().columns()).containsExactly("sku", "price");
        }
        try (RowSource rows = Inputs.open(write("a.csv", "sku,price £/a,1/b,2"), Columns.DEFAULTS)) {
            assertThatThrownBy(() -> InputSamples.of(rows)).hasMessageContaining("--encoding");
        }
    }

    private static Columns columns(String key) {
        return Columns.chosen(key, null, "2", null);
    }

    private Path write(String name, String text) throws IOException {
        return Inputs.write(directory, name, (text.replace('/', '\n') + "\n").getBytes(ISO_8859_1));
    }
}
