package dev.sluice.bulkload.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowFormat;
import dev.sluice.bulkload.input.column.ColumnIndexes;
import dev.sluice.bulkload.input.column.DirectoryColumns;
import dev.sluice.bulkload.input.column.ReadContext;
import dev.sluice.bulkload.input.column.TextOptions;
import dev.sluice.bulkload.input.text.ByteOrderMark;
import dev.sluice.bulkload.input.text.InputBytes;
import dev.sluice.bulkload.input.text.InputCompression;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes pieces of one file, as produced by {@code split}, from complete files. A file is complete if it has its own byte order mark
 * or header. In JSON and headerless input, it is complete if it starts with a full row and the previous file ends with one.
 */
final class SplitFileDetector {
    private static final Logger LOG = LoggerFactory.getLogger(SplitFileDetector.class);
    private static final int EDGE_BYTES = 64 * 1024;
    private static final int TITLE_ROWS_MAX = 20;

    private final Optional<RowFormat> format;
    private final ReadOptions options;
    private final TextOptions textOptions;
    private final boolean areFilesArguments;

    /**
     * @param format format of all files; if empty, it is detected from their content
     * @param areFilesArguments false if the files were found in a directory
     */
    SplitFileDetector(
            Optional<RowFormat> format, ReadOptions options, TextOptions textOptions, boolean areFilesArguments) {
        this.textOptions = textOptions;
        this.format = format;
        this.options = options;
        this.areFilesArguments = areFilesArguments;
    }

    /** Groups the pieces of each file, preserving the order. All files have the same directory columns. */
    List<List<Path>> group(List<Path> files, DirectoryColumns directories) throws IOException {
        List<List<Path>> groups = new ArrayList<>();
        FirstFileLayout first = null;
        for (int i = 0; i < files.size(); i++) {
            Path file = files.get(i);
            if (first == null || isStandalone(file, files.get(0), files.get(i - 1), first)) {
                groups.add(new ArrayList<>());
                try {
                    first = files.size() == 1
                            ? null
                            : FirstFileLayout.of(file, format, ReadContext.of(options, textOptions, directories));
                } catch (IOException e) {
                    // The file may be split within its header. Otherwise, the row reader will hit the same error and
                    // report it.
                    LOG.debug("{} cannot be read as a standalone file", file, e);
                    groups.get(groups.size() - 1).addAll(files.subList(i, files.size()));
                    return groups;
                }
            }
            groups.get(groups.size() - 1).add(file);
        }
        return groups;
    }

    private boolean isStandalone(Path file, Path start, Path before, FirstFileLayout first) throws IOException {
        if (Files.size(file) == 0) {
            return true;
        }
        try (BufferedInputStream bytes = new BufferedInputStream(Files.newInputStream(file));
                InputBytes text = InputBytes.open(file, options.encoding())) {
            if (format.isEmpty()) {
                text.requireNoSignature();
            }
            boolean isPacked = InputCompression.of(bytes) != InputCompression.NONE;
            if (ByteOrderMark.of(bytes.readNBytes(ByteOrderMark.BYTES_MAX)).stream()
                    .anyMatch(mark -> mark.length() > 0)) {
                return true;
            }
            List<String> head = new String(text.head(EDGE_BYTES), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .limit(TITLE_ROWS_MAX)
                    .toList();
            if (!first.hasHeader() && textOptions.skippedLines() > 0 && !isPacked && !head.isEmpty()) {
                // Only a piece begins with a record, unless that line is a header that each file repeats.
                return endsWithRow(before, first)
                        && (!first.beginsRow(head.get(0)) || head.get(0).equals(firstLine(start)));
            }
            if (!first.hasHeader()) {
                return isPacked || (!head.isEmpty() && first.beginsRow(head.get(0)) && endsWithRow(before, first));
            }
            if (head.stream().anyMatch(first::isHeader)) {
                return true;
            }
        }
        if (areFilesArguments && first.isHashKeyByNumber()) {
            throw new IOException(file
                    + ": line 1: could be a header or data: select the columns by name instead of by number, e.g."
                    + " " + ColumnIndexes.example(ColumnIndexes.keyOption(options.columns()), first.hashKeyName())
                    + ", or pass a directory that holds the parts of one file");
        }
        return false;
    }

    private String firstLine(Path file) throws IOException {
        try (InputBytes text = InputBytes.open(file, options.encoding())) {
            return new String(text.head(EDGE_BYTES), UTF_8).lines().findFirst().orElse("");
        }
    }

    private boolean endsWithRow(Path file, FirstFileLayout first) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(Math.max(0, Files.size(file) - EDGE_BYTES));
            String text = new String(in.readNBytes(EDGE_BYTES), UTF_8);
            boolean hasLineEnd = text.endsWith("\n");
            String line = text.lines().reduce("", (earlier, later) -> later);
            // With a single column, a partial row looks like a complete row.
            return first.endsRow(line) && (hasLineEnd || areFilesArguments || first.columnCount() != 1);
        }
    }
}
