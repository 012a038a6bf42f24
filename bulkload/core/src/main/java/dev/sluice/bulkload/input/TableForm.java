package dev.sluice.bulkload.input;

import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowFormat;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a table is written, as its beginning tells: people's programs put other characters between fields and rows, and titles above the
 * header. The form that the format's name says comes first; another one is taken only where the columns cannot be found in that.
 *
 * @param rowsAbove rows before the first one with content, the header among them
 * @param columnCount of the first row with content, or of the header
 * @param names of the columns; none without a header
 * @param unitsLine of a row right below the header that is none; 0 if there is no such row
 */
record TableForm(
        RecordForm records, int rowsAbove, int columnCount, ColumnPlaces places, List<String> names, long unitsLine) {
    private static final Logger LOG = LoggerFactory.getLogger(TableForm.class);

    /** Returns null for an input without any row. */
    static @Nullable TableForm find(InputBytes in, RowFormat format, ReadOptions options) throws IOException {
        TableHead head = new TableHead(in, InputBytes.BUFFER_BYTES, format, options);
        if (!head.hasRows()) {
            // The first row may be as long as a row can be.
            head = new TableHead(in, InputBytes.BUFFER_BYTES + RecordReader.RECORD_BYTES_MAX, format, options);
            if (head.isCut() && !head.hasRows()) {
                throw new IOException(in.name() + ": " + head.faultOfFirstRow());
            }
        }
        return new Search(in.name(), head, format, options).find();
    }

    private static final class Search {
        private final String name;
        private final TableHead head;
        private final RowFormat format;
        private final ReadOptions options;
        private final TableDoubts doubts;
        private int widest;
        private @Nullable IOException problem;

        Search(String name, TableHead head, RowFormat format, ReadOptions options) {
            this.name = name;
            this.head = head;
            this.format = format;
            this.options = options;
            this.doubts = new TableDoubts(name, head, options);
        }

        @Nullable
        TableForm find() throws IOException {
            Set<Character> candidates = new LinkedHashSet<>();
            if (options.delimiter().isPresent()) {
                candidates.add(options.delimiter().get());
            } else if (head.declaredDelimiter().isPresent()) {
                candidates.add(head.declaredDelimiter().get());
            } else {
                candidates.add(format == RowFormat.CSV ? ',' : '\t');
                candidates.addAll(TableHead.DELIMITERS);
            }
            for (char delimiter : candidates) {
                TableForm found = find(head.form(delimiter));
                if (found != null) {
                    doubts.requireOneReading(found, candidates);
                    return found;
                }
            }
            if (problem != null) {
                IOException unread = problem;
                doubts.requireNoQuotesAroundRows();
                requireNoOtherDelimiter(candidates);
                throw unread;
            }
            return null;
        }

        private @Nullable TableForm find(RecordForm form) throws IOException {
            List<SampleRow> rows = head.rows(form);
            int skipped = head.declaredDelimiter().isPresent() ? 1 : 0;
            for (int i = skipped; i < rows.size(); i++) {
                SampleRow row = rows.get(i);
                if (!row.fault().isEmpty()) {
                    problem = new IOException(name + ": line " + row.line() + ": " + row.fault());
                    widest = Integer.MAX_VALUE;
                }
                if (row.isBlank()) {
                    continue;
                }
                int count = row.fields().size();
                try {
                    if (options.hasHeader() && !isCopyWithoutHeader(row)) {
                        ColumnPlaces places = ColumnPlaces.named(options.columns(), row.names());
                        doubts.requireHeader(rows.subList(skipped, i), row, places);
                        long unitsLine = UnitsRow.line(rows.subList(i + 1, rows.size()), places);
                        return new TableForm(form, i + 1, count, places, row.names(), unitsLine);
                    }
                    return new TableForm(
                            form, skipped, count, ColumnPlaces.numbered(options.columns(), count), List.of(), 0);
                } catch (ColumnPlaces.UnclearHeaderException e) {
                    throw new IOException(name + ": line " + row.line() + ": " + e.getMessage(), e);
                } catch (IOException e) {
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

        /** {@code COPY} writes a header only if it is told to. */
        private boolean isCopyWithoutHeader(SampleRow row) {
            return format == RowFormat.POSTGRES
                    && row.fields().stream()
                            .noneMatch(name -> ColumnName.isSimilar(
                                    name.strip(), options.columns().hashKey()));
        }

        /** A character that is common in texts is never taken for a delimiter, but named where it makes columns of them. */
        private void requireNoOtherDelimiter(Set<Character> tried) throws IOException {
            if (options.delimiter().isPresent() || head.declaredDelimiter().isPresent()) {
                return;
            }
            int columns = widest;
            for (char other : head.punctuation()) {
                TableForm found = tried.contains(other) ? null : findOrNull(head.form(other));
                if (found != null
                        && found.columnCount() > 1
                        && found.columnCount() >= columns
                        && head.hasSameColumns(found)) {
                    SampleRow first = head.rows(found.records()).get(Math.max(0, found.rowsAbove() - 1));
                    throw new IOException(name + ": line " + first.line() + ": has " + found.columnCount()
                            + " columns with '"
                            + TableHead.shown(other) + "' between them, which is none of the usual delimiters: say"
                            + " --delimiter='" + TableHead.shown(other) + "'");
                }
            }
        }

        private @Nullable TableForm findOrNull(RecordForm form) {
            try {
                return find(form);
            } catch (IOException e) {
                LOG.debug("no table with another delimiter", e);
                return null;
            }
        }
    }
}
