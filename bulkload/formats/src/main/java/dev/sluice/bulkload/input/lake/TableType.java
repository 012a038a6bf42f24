package dev.sluice.bulkload.input.lake;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The type that a table's schema gives a column. Older data files may have a narrower one. */
public sealed interface TableType {
    /**
     * A constant is a {@link Boolean}, a {@link String}, a {@link java.util.UUID}, a {@link java.nio.ByteBuffer} or a {@link Number}. Dates
     * count days, and times count microseconds unless the name says otherwise.
     */
    enum Simple implements TableType {
        BOOLEAN,
        INTEGER,
        FLOAT,
        DOUBLE,
        STRING,
        BINARY,
        UUID,
        DATE,
        TIME,
        TIMESTAMP,
        TIMESTAMP_UTC,
        TIMESTAMP_NANOS,
        TIMESTAMP_NANOS_UTC,
        GEOMETRY,
        VARIANT,
        /** Has only nulls. */
        UNKNOWN
    }

    /** A constant is a {@link java.math.BigDecimal} of this scale. */
    record Decimal(int scale) implements TableType {}

    record ListOf(TableType element) implements TableType {}

    record MapOf(TableType key, TableType value) implements TableType {}

    record Struct(List<Field> fields) implements TableType {}

    /**
     * A column, or a field of a struct.
     *
     * @param id unique in the schema
     * @param storedNames the names under which data files may store the field
     * @param initialDefault the constant for data files that lack the field
     * @param mustBeStored true if a data file without the field is invalid
     */
    record Field(
            String name,
            int id,
            List<String> storedNames,
            TableType type,
            @Nullable Object initialDefault,
            boolean mustBeStored) {}
}
