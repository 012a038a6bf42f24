package dev.sluice.dist.demo;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.input.RowReaders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The demo's input file, which can be read repeatedly.
 *
 * @param name a description to show to the user
 */
record DemoInput(Path file, Columns columns, String name) {
    /** Writes the names of all Unicode characters into that directory. */
    static DemoInput unicodeNames(Path directory) throws IOException {
        Path file = directory.resolve("unicode.tsv");
        UnicodeNames.writeTo(file);
        return new DemoInput(file, Columns.DEFAULTS, "the names of all Unicode characters that this JDK knows");
    }

    /** Opens the input as the rows that a client would write. */
    RowSource openAsStored(boolean hasDuplicates) throws IOException {
        return columns.fields().isEmpty() ? open() : new StoredFields(this, hasDuplicates);
    }

    RowSource open() throws IOException {
        return RowReaders.openAll(List.of(file), Optional.empty(), new ReadOptions(columns, true), false);
    }
}
