package dev.sluice.bulkload.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowFormat;
import dev.sluice.bulkload.input.column.ColumnName;
import dev.sluice.bulkload.input.column.ReadContext;
import dev.sluice.bulkload.input.delimited.TableLayout;
import dev.sluice.bulkload.input.delimited.TableSample;
import dev.sluice.bulkload.input.text.InputBytes;
import dev.sluice.bulkload.input.text.PostgresCopyDecoder;
import dev.sluice.bulkload.input.text.RecordReader;
import dev.sluice.bulkload.input.text.RecordSyntax;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The layout detected at the start of a file, used to decide whether the following files are pieces of the same file.
 *
 * @param records the record syntax; null for JSON
 * @param names the column names; empty without a header
 * @param hashKey index of the hash key column
 * @param isHashKeyByNumber true if the user selected that column by number instead of by name
 */
record FirstFileLayout(
        @Nullable RecordSyntax records, int columnCount, List<String> names, int hashKey, boolean isHashKeyByNumber) {
    private static final Logger LOG = LoggerFactory.getLogger(FirstFileLayout.class);

    /** Returns null for a file without rows. Throws if the file cannot be parsed on its own. */
    static @Nullable FirstFileLayout of(Path file, Optional<RowFormat> format, ReadContext context) throws IOException {
        ReadOptions options = context.options();
        try (InputBytes text = InputBytes.open(file, options.encoding())) {
            text.skipFirstLines(context.text().skippedLines());
            RowFormat found = format.isPresent() ? format.get() : RowReaders.formatOfContent(text);
            if (found == RowFormat.JSON_LINES) {
                return new FirstFileLayout(null, 0, List.of(), 0, false);
            }
            TableLayout layout = TableLayout.find(text, found, context);
            if (layout == null) {
                return null;
            }
            int hashKey = layout.columnIndexes().hashKey();
            if (!layout.hasHeader()) {
                return new FirstFileLayout(layout.records(), layout.columnCount(), List.of(), 0, false);
            }
            if (hashKey >= layout.columnCount()) {
                // The hash key comes from a directory, so the first column's name identifies a header.
                return new FirstFileLayout(layout.records(), layout.columnCount(), layout.names(), 0, false);
            }
            boolean isByNumber = !ColumnName.isSimilar(
                            layout.names().get(hashKey), options.columns().hashKey())
                    && !ColumnName.isSimilar(
                            layout.names().get(hashKey),
                            options.columns().hashKeyParts().get(0));
            return new FirstFileLayout(layout.records(), layout.columnCount(), layout.names(), hashKey, isByNumber);
        }
    }

    boolean hasHeader() {
        return !names.isEmpty();
    }

    String hashKeyName() {
        return names.get(hashKey);
    }

    /** Whether the line has the hash key's name in the same column, or in another column together with a second known name. */
    boolean isHeader(String line) {
        List<String> fields = Arrays.stream(line.replace("\"", "").split(TableSample.ANY_DELIMITER, -1))
                .map(String::strip)
                .toList();
        if (fields.stream().noneMatch(field -> ColumnName.isSimilar(field, hashKeyName()))) {
            return false;
        }
        return (hashKey < fields.size() && ColumnName.isSimilar(fields.get(hashKey), hashKeyName()))
                || fields.stream()
                                .filter(field -> names.stream().anyMatch(name -> ColumnName.isSimilar(field, name)))
                                .count()
                        > 1;
    }

    /** Whether a file whose first line is this line starts at a row boundary. */
    boolean beginsRow(String line) {
        return records == null ? line.strip().matches("[\\[{].*") : isRow(line, records);
    }

    /** Whether a file whose last line is this line ends at a row boundary. */
    boolean endsRow(String line) {
        return records == null ? line.strip().matches(".*[}\\]]") : isRow(line, records);
    }

    private boolean isRow(String line, RecordSyntax layout) {
        try (RecordReader reader = new RecordReader(InputBytes.of(line.getBytes(UTF_8)), layout)) {
            return reader.next() && (reader.fieldCount() == columnCount || PostgresCopyDecoder.isEnd(reader));
        } catch (IOException | BadRowException e) {
            LOG.debug("the line cannot be parsed as a row", e);
            return false;
        }
    }
}
