package dev.sluice.bulkload.input.delimited;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowFormat;
import dev.sluice.bulkload.input.column.ColumnIndexes;
import dev.sluice.bulkload.input.column.ColumnName;
import dev.sluice.bulkload.input.column.DirectoryColumns;
import dev.sluice.bulkload.input.column.ReadContext;
import dev.sluice.bulkload.input.column.TextOptions;
import dev.sluice.bulkload.input.text.InputBytes;
import dev.sluice.bulkload.input.text.RecordSyntax;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The layout of a delimited table, detected from its start. Real inputs vary in delimiters and line ends, and may have titles above the
 * header. The format's standard syntax is tried first; another is used only if the columns cannot be found with it.
 *
 * @param rowsAbove rows before the first data row, including the header
 * @param columnCount number of columns in the header or the first data row
 * @param names the column names; empty if neither a header nor an option gives them
 * @param unitsLine line number of a units or ruler row directly below the header; 0 if there is none
 * @param directories the columns that follow the table's own
 * @param warning empty unless the first line may not be what it is taken for
 */
public record TableLayout(
        RecordSyntax records,
        int rowsAbove,
        int columnCount,
        ColumnIndexes columnIndexes,
        List<String> names,
        boolean hasHeader,
        long unitsLine,
        DirectoryColumns directories,
        String warning) {
    private static final Logger LOG = LoggerFactory.getLogger(TableLayout.class);

    /** Returns null for an input without any row. */
    public static @Nullable TableLayout find(InputBytes in, RowFormat format, ReadContext context) throws IOException {
        TableSample head = TableSample.of(in, format, context);
        try {
            return new Search(in.name(), head, format, context).find();
        } catch (IOException e) {
            throw head.lastCommentLine() == 0 || String.valueOf(e.getMessage()).contains("--skip-lines")
                    ? e
                    : new IOException(e.getMessage() + ". Also, " + head.describeComments(), e);
        }
    }

    private TableLayout withWarning(String text) {
        return new TableLayout(
                records, rowsAbove, columnCount, columnIndexes, names, hasHeader, unitsLine, directories, text);
    }

    /** The names of all columns, including those of directories. Without names, the table's own are empty. */
    List<String> allNames() {
        return directories.appendedTo(names.isEmpty() ? Collections.nCopies(columnCount, "") : names);
    }

    private static final class Search {
        private final String name;
        private final TableSample head;
        private final RowFormat format;
        private final ReadOptions options;
        private final TextOptions text;
        private final TableAmbiguityChecks ambiguityChecks;
        private int widest;
        private final DirectoryColumns directories;

        /** Why the columns were not found in the widest row. */
        private @Nullable IOException problem;

        /** The first malformed row that may be the header. */
        private @Nullable IOException malformed;

        /** True if some delimiter yields a plausible header, so that the errors of other delimiters mean nothing. */
        private boolean hasWellFormedHeader;

        Search(String name, TableSample head, RowFormat format, ReadContext context) {
            this.directories = context.directories();
            this.name = name;
            this.head = head;
            this.format = format;
            this.options = context.options();
            this.text = context.text();
            this.ambiguityChecks = new TableAmbiguityChecks(name, head, options, text);
        }

        @Nullable
        TableLayout find() throws IOException {
            Set<Character> candidates = new LinkedHashSet<>();
            if (options.delimiter().isPresent()) {
                candidates.add(options.delimiter().get());
            } else if (head.declaredDelimiter().isPresent()) {
                candidates.add(head.declaredDelimiter().get());
            } else {
                if (format == RowFormat.MYSQL) {
                    head.consistentDelimiter().ifPresent(candidates::add);
                }
                candidates.add(format == RowFormat.CSV ? ',' : '\t');
                candidates.addAll(TableSample.DELIMITERS);
            }
            for (char delimiter : candidates) {
                TableLayout found = find(head.syntax(delimiter));
                if (found != null) {
                    ambiguityChecks.requireUnambiguous(found, candidates);
                    return found.withWarning(ambiguityChecks.checkFirstLine(found));
                }
            }
            IOException unread = malformed == null || hasWellFormedHeader ? problem : malformed;
            if (unread != null) {
                ambiguityChecks.requireNoQuotesAroundRows();
                requireNoOtherDelimiter(candidates);
                // What looks like a header without the columns may be a title above an undecodable header.
                throw head.firstUndecodableRow()
                        .filter(row -> !String.valueOf(unread.getMessage()).contains(row.fault()))
                        .map(row -> new IOException(unread.getMessage() + ". Also, " + row.describeFault(), unread))
                        .orElse(unread);
            }
            return null;
        }

        private @Nullable TableLayout find(RecordSyntax form) throws IOException {
            List<SampleRow> rows = head.rows(form);
            int skipped = head.declaredDelimiter().isPresent() ? 1 : 0;
            boolean isWellFormed = true;
            for (int i = skipped; i < rows.size(); i++) {
                SampleRow row = rows.get(i);
                if (row.isBad()) {
                    isWellFormed = false;
                    if (malformed == null) {
                        malformed = new IOException(name + ": " + row.describeFault());
                    }
                }
                if (!row.hasValues()) {
                    continue;
                }
                int count = row.fields().size();
                try {
                    boolean isHeader = (options.hasHeader() && !isCopyWithoutHeader(row)) || head.repeatsNames(row);
                    if (isHeader || !text.names().isEmpty()) {
                        List<String> names = text.names().isEmpty() ? row.names() : text.names();
                        if (names.size() != count) {
                            throw new IOException(head.describeOtherCount(row));
                        }
                        DirectoryColumns added = directories.without(names);
                        ColumnIndexes columnIndexes = ColumnIndexes.named(options.columns(), added.appendedTo(names));
                        if (!isHeader) {
                            return new TableLayout(form, skipped, count, columnIndexes, names, false, 0, added, "");
                        }
                        if (ambiguityChecks.hasOtherDelimiter(row, (char) form.delimiter())) {
                            return null;
                        }
                        ambiguityChecks.requireHeader(
                                rows.subList(skipped, i), row, columnIndexes, (char) form.delimiter());
                        long unitsLine = UnitsRow.line(rows.subList(i + 1, rows.size()), columnIndexes);
                        return new TableLayout(
                                form,
                                i + 1,
                                count,
                                columnIndexes,
                                new PackedStrings(names),
                                true,
                                unitsLine,
                                added,
                                "");
                    }
                    return new TableLayout(
                            form,
                            skipped,
                            count,
                            ColumnIndexes.numbered(options.columns(), count, directories),
                            List.of(),
                            false,
                            0,
                            directories,
                            "");
                } catch (TableAmbiguityChecks.BadHeaderException e) {
                    throw e;
                } catch (ColumnIndexes.UnclearHeaderException e) {
                    throw new IOException(name + ": line " + row.line() + ": " + e.getMessage(), e);
                } catch (IOException e) {
                    hasWellFormedHeader |= isWellFormed && row.filledCount() > 1;
                    if (count > widest) {
                        widest = count;
                        problem = new IOException(name + ": line " + row.line() + ": " + e.getMessage(), e);
                    }
                }
                if (!options.hasHeader()) {
                    return null;
                }
            }
            return null;
        }

        /** A column's number says nothing about a header, because the data may contain that number. */
        private boolean isCopyWithoutHeader(SampleRow row) {
            if (!head.mayLackHeader()) {
                return false;
            }
            Columns columns = options.columns();
            if (columns.hashKeyParts().size() > 1
                    && row.names().stream().anyMatch(name -> ColumnName.isSimilar(name, columns.hashKey()))) {
                return false;
            }
            return Stream.of(
                            columns.hashKeyParts(), List.of(columns.value(), columns.sortKey()), columns.listedFields())
                    .flatMap(List::stream)
                    .filter(column ->
                            !column.isEmpty() && !column.equals(Columns.WHOLE_ROW) && !ColumnIndexes.isNumber(column))
                    .filter(column -> !directories.names().contains(column))
                    .limit(1)
                    .noneMatch(column -> row.names().stream().anyMatch(name -> ColumnName.isSimilar(name, column)));
        }

        /** Characters that are common in text are never chosen as the delimiter, but are suggested if they yield consistent columns. */
        private void requireNoOtherDelimiter(Set<Character> tried) throws IOException {
            if (options.delimiter().isPresent() || head.declaredDelimiter().isPresent()) {
                return;
            }
            int columns = widest;
            for (char other : head.punctuation()) {
                TableLayout found = tried.contains(other) ? null : findOrNull(head.syntax(other));
                if (found != null
                        && found.columnCount() > 1
                        && found.columnCount() >= columns
                        && head.hasSameColumns(found)) {
                    SampleRow first = head.rows(found.records()).get(Math.max(0, found.rowsAbove() - 1));
                    String delimiter = head.asRepeated(other);
                    throw new IOException(name + ": line " + first.line() + ": has "
                            + ((found.columnCount() - 1) / delimiter.length() + 1)
                            + " columns with '"
                            + TableSample.formatForMessage(delimiter)
                            + "' between them, which is not a standard delimiter: use"
                            + " --delimiter='" + TableSample.formatForMessage(delimiter) + "'");
                }
            }
        }

        private @Nullable TableLayout findOrNull(RecordSyntax form) {
            try {
                return find(form);
            } catch (IOException e) {
                LOG.debug("the input cannot be parsed with another delimiter", e);
                return null;
            }
        }
    }
}
