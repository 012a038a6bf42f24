package dev.sluice.bulkload.lake;

import dev.sluice.bulkload.input.lake.TableSchema;
import dev.sluice.bulkload.input.lake.TableSchema.Matching;
import dev.sluice.bulkload.input.lake.TableType;
import dev.sluice.bulkload.input.lake.TableType.Simple;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.iceberg.Schema;
import org.apache.iceberg.mapping.MappedField;
import org.apache.iceberg.mapping.NameMapping;
import org.apache.iceberg.mapping.NameMappingParser;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types;
import org.jspecify.annotations.Nullable;

/** Translates the schema of an Iceberg table. */
final class IcebergSchema {
    private IcebergSchema() {}

    /** The name mapping is JSON, or empty. */
    static TableSchema of(Schema schema, String nameMapping) {
        return nameMapping.isEmpty()
                ? new TableSchema(struct(schema.asStruct(), NameMapping.empty()), Matching.ID, true)
                : new TableSchema(
                        struct(schema.asStruct(), NameMappingParser.fromJson(nameMapping)), Matching.ID_OR_NAME, true);
    }

    /** Converts a value from the library's internal form. */
    static @Nullable Object constant(@Nullable Object value) {

        return value instanceof CharSequence text ? text.toString() : value;
    }

    static TableType type(Type type, NameMapping names) {
        return switch (type.typeId()) {
            case BOOLEAN -> Simple.BOOLEAN;
            case INTEGER, LONG -> Simple.INTEGER;
            case FLOAT -> Simple.FLOAT;
            case DOUBLE -> Simple.DOUBLE;
            case DATE -> Simple.DATE;
            case TIME -> Simple.TIME;
            case TIMESTAMP ->
                ((Types.TimestampType) type).shouldAdjustToUTC() ? Simple.TIMESTAMP_UTC : Simple.TIMESTAMP;
            case TIMESTAMP_NANO ->
                ((Types.TimestampNanoType) type).shouldAdjustToUTC()
                        ? Simple.TIMESTAMP_NANOS_UTC
                        : Simple.TIMESTAMP_NANOS;
            case STRING -> Simple.STRING;
            case UUID -> Simple.UUID;
            case FIXED, BINARY -> Simple.BINARY;
            case DECIMAL -> new TableType.Decimal(((Types.DecimalType) type).scale());
            case GEOMETRY, GEOGRAPHY -> Simple.GEOMETRY;
            case VARIANT -> Simple.VARIANT;
            case UNKNOWN -> Simple.UNKNOWN;
            case STRUCT -> struct(type.asStructType(), names);
            case LIST -> new TableType.ListOf(type(type.asListType().elementType(), names));
            case MAP ->
                new TableType.MapOf(
                        type(type.asMapType().keyType(), names),
                        type(type.asMapType().valueType(), names));
        };
    }

    private static TableType.Struct struct(Types.StructType struct, NameMapping names) {
        List<TableType.Field> fields = new ArrayList<>();
        for (Types.NestedField field : struct.fields()) {
            MappedField mapped = names.find(field.fieldId());
            fields.add(new TableType.Field(
                    field.name(),
                    field.fieldId(),
                    mapped == null ? List.of() : List.copyOf(mapped.names()),
                    type(field.type(), names),
                    constant(field.initialDefault()),
                    field.isRequired() && field.initialDefault() == null));
        }
        return new TableType.Struct(fields);
    }
}
