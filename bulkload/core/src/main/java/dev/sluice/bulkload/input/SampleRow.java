package dev.sluice.bulkload.input;

import java.util.List;

/**
 * One row of the beginning of a table.
 *
 * @param fields with the blanks around them
 * @param fault empty, or why it cannot be read
 */
record SampleRow(long line, List<String> fields, String fault) {
    boolean isBlank() {
        return fields.stream().allMatch(String::isBlank);
    }

    List<String> names() {
        return fields.stream().map(String::strip).toList();
    }

    /** How many fields behind the first one begin with a blank. */
    long blanksBehindDelimiters() {
        return fields.stream().skip(1).filter(field -> field.startsWith(" ")).count();
    }

    /** How many fields have anything. */
    long filledCount() {
        return fields.stream().filter(field -> !field.isBlank()).count();
    }

    boolean isFilled(int column) {
        return column == ColumnPlaces.WHOLE_ROW || !field(column).isEmpty();
    }

    /** Without the blanks around it; empty if there is no such column. */
    String field(int column) {
        return column >= 0 && column < fields.size() ? fields.get(column).strip() : "";
    }
}
