package dev.sluice.bulkload.input.column;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.RecordEncoder;
import java.util.Comparator;
import java.util.List;

/**
 * A column that is stored as a row of its own.
 *
 * @param sortKey the name in UTF-8
 * @param source where a reader finds the value
 */
@SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
public record Field<T>(String name, byte[] sortKey, T source) {
    public Field(String name, T source) {
        this(name, name.getBytes(UTF_8), source);
    }

    /** Returns the fields in the order in which {@link RecordEncoder} needs them. */
    public static <T> List<Field<T>> sorted(List<Field<T>> fields) {
        return fields.stream()
                .sorted(Comparator.comparing(Field::name, RecordEncoder.NAME_ORDER))
                .toList();
    }

    public static <T> List<String> names(List<Field<T>> fields) {
        return fields.stream().map(Field::name).toList();
    }
}
