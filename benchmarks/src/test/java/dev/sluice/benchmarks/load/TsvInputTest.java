package dev.sluice.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.work.StopSignal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TsvInputTest {
    private static final int ROWS = 301;

    @TempDir
    private Path directory;

    @Test
    void hasRequestedSizeAndUniqueKeys() throws Exception {
        TsvInput input = TsvInput.write(directory.resolve("rows.tsv"), 300_000, new StopSignal());

        List<String> lines = Files.readAllLines(input.file());
        assertThat(input.bytes()).isEqualTo(Files.size(input.file())).isBetween(300_000L, 301_100L);
        assertThat(lines).hasSize((int) input.rows()).allMatch(line -> line.split("\t", -1).length == 3);
        assertThat(lines.stream().map(line -> line.substring(0, line.lastIndexOf('\t'))))
                .doesNotHaveDuplicates();
    }

    @Test
    void aSampleIsSpreadOverTheWholeFile() throws Exception {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < ROWS; i++) {
            text.append(String.format(Locale.ROOT, "key%03d\ts\tvalue%03d\n", i, i));
        }
        TsvInput input = TsvInput.of(Files.writeString(directory.resolve("rows.tsv"), text));

        List<TsvInput.Row> sample = input.sample(3);

        assertThat(input.rows()).isEqualTo(ROWS);
        assertThat(sample.stream().map(TsvInput.Row::hashKey)).containsExactly("key000", "key100", "key200");
        assertThat(sample.get(2).value()).isEqualTo("value200");
    }

    @Test
    void linesOfDifferentLengthsAreRefused() throws Exception {
        Path file = Files.writeString(directory.resolve("rows.tsv"), "a\tb\tc\naa\tb\tc\n");

        assertThatThrownBy(() -> TsvInput.of(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has 13 bytes, expected every line to have 6 bytes");
    }
}
