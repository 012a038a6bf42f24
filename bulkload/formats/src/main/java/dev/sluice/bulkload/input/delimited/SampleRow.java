package dev.sluice.bulkload.input.delimited;

import dev.sluice.bulkload.input.column.ColumnIndexes;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * One row of the sample taken from the start of a table.
 *
 * @param fields the fields, including surrounding spaces; empty for a bad row
 * @param fault the parse or decoding error; empty if there is none
 * @param badText the text of a bad row
 */
record SampleRow(long line, List<String> fields, String fault, String badText) {
    boolean isBad() {
        return !fault.isEmpty();
    }

    boolean isBlank() {
        return !isBad() && !hasValues();
    }

    boolean hasValues() {
        return !fields.stream().allMatch(String::isBlank);
    }

    String describeFault() {
        return "line " + line + ": " + fault;
    }

    /** Estimates the number of fields in a bad row. */
    long badFieldCount(char delimiter) {
        return badTextOutsideQuotes().chars().filter(next -> next == delimiter).count() + 1;
    }

    /** Whether a bad row has text only in its first field, with this delimiter and with every standard one. */
    boolean isBadTitle(char delimiter) {
        IntPredicate isDelimiter = next -> next == delimiter || TableSample.DELIMITERS.contains((char) next);
        return badTextOutsideQuotes()
                .chars()
                .dropWhile(isDelimiter.negate())
                .allMatch(isDelimiter.or(Character::isWhitespace));
    }

    private String badTextOutsideQuotes() {
        return badText.replace("\"\"", "").replaceAll("\"[^\"]*\"", "x");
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
