package dev.sluice.bulkload.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Writes inputs, and reads them as {@code fileset build} does without {@code --format}. */
final class Inputs {
    private Inputs() {}

    static Path write(Path directory, String name, String content) throws IOException {
        return write(directory, name, content.getBytes(UTF_8));
    }

    static Path write(Path directory, String name, byte[] content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.write(file, content);
    }

    static RowSource open(Path input, Columns columns) throws IOException {
        return RowReaders.openAll(List.of(input), Optional.empty(), new ReadOptions(columns, true), false);
    }

    /** Returns rows as "hash|sort|value|ttl", and bad rows as "line N: reason". */
    static List<String> read(Path input, Columns columns) throws IOException {
        return RowFormatTest.read(open(input, columns));
    }

    static List<String> read(Path input) throws IOException {
        return read(input, Columns.DEFAULTS);
    }
}
