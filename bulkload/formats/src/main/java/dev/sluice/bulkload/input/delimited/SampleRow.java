package dev.sluice.bulkload.input.delimited;

import dev.sluice.bulkload.input.column.ColumnIndexes;
import java.util.List;

/**
 * One row of the sample taken from the start of a table.
 *
 * @param fields the fields, including surrounding spaces
 * @param fault the parse error; empty if there is none
 */
record SampleRow(long line, List<String> fields, String fault) {
    boolean isBlank() {
        return fields.stream().allMatch(String::isBlank);
    }

    List<String> names() {
        return fields.stream().map(String::strip).toList();
    }

    /** The number of fields after the first that start with a space. */
    long blanksAfterDelimiters() {
        return fields.stream().skip(1).filter(field -> field.startsWith(" ")).count();
    }

    /** The number of non-blank fields. */
    long filledCount() {
        return fields.stream().filter(field -> !field.isBlank()).count();
    }

    /** Columns beyond the fields come from directories. */
    boolean isFilled(int column) {
        return column == ColumnIndexes.WHOLE_ROW
                || column == ColumnIndexes.FIELDS
                || column >= fields.size()
                || !field(column).isEmpty();
    }

    /** Returns the stripped field; empty if there is no such column. */
    String field(int column) {
        return column >= 0 && column < fields.size() ? fields.get(column).strip() : "";
    }
}
