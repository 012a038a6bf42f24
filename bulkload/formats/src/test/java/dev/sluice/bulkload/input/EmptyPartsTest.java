package dev.sluice.bulkload.input;

import static dev.sluice.bulkload.input.Inputs.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.RowSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The parameter of each test is the value of {@code --records}. Without one, the documents are arrays. */
final class EmptyPartsTest {
    private static final String RECORD = "{\"hash_key\":1,\"value\":2}";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"data", ""})
    void anEmptyDocumentIsRefusedInAnyPosition(String path) throws Exception {
        write(directory, "b.json", document(path, RECORD));
        write(directory, "d.json", document(path, RECORD));
        for (String name : List.of("a.json", "c.json", "e.json")) {
            for (String text : List.of("", " \r\n", "\ufeff")) {
                Path empty = write(directory, name, text);
                assertThatThrownBy(() -> read(path)).hasMessageStartingWith(empty + ": is empty");
                Files.delete(empty);
            }
        }
        new GZIPOutputStream(Files.newOutputStream(directory.resolve("c.json.gz"))).close();
        assertThatThrownBy(() -> read(path)).hasMessageContaining("c.json.gz: is empty");
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", ""})
    void markersAndEmptyArraysAreToldApartFromLostPages(String path) throws Exception {
        write(directory, "page-9", document(path, RECORD));
        write(directory, "last.json", document(path, ""));
        for (String marker : List.of("DONE", "_SUCCESS", "2026-01-31.done", "ready.txt")) {
            write(directory, marker, "");
        }
        assertThat(read(path)).hasSize(1);

        write(directory, "page-10", "");
        assertThatThrownBy(() -> read(path)).hasMessageContaining("page-10: is empty");
    }

    @Test
    void partsOfLineFormatsMayBeEmpty() throws Exception {
        write(directory, "a.json", RECORD);
        write(directory, "a.csv", "hash_key,value\n1,2\n");
        for (String name : List.of("b.json", "b.jsonl", "b.csv")) {
            write(directory, name, "");
        }

        assertThat(read("")).hasSize(2);
    }

    private static String document(String path, String records) {
        return path.isEmpty() ? "[" + records + "]" : "{\"data\":[" + records + "]}";
    }

    private List<String> read(String path) throws IOException {
        RowSource rows = Inputs.open(directory, Columns.DEFAULTS);
        OpenedRows.configure(rows, path, 0);
        return RowFormatTest.read(rows);
    }
}
