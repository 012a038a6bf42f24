package dev.sluice.bulkload.lake;

import dev.sluice.bulkload.input.lake.TableSchema;
import dev.sluice.bulkload.input.lake.TableSchema.Matching;
import dev.sluice.bulkload.input.lake.TableType;
import dev.sluice.bulkload.input.lake.TableType.Simple;
import io.delta.kernel.Snapshot;
import io.delta.kernel.internal.util.ColumnMapping;
import io.delta.kernel.internal.util.ColumnMapping.ColumnMappingMode;
import io.delta.kernel.types.ArrayType;
import io.delta.kernel.types.DataType;
import io.delta.kernel.types.DecimalType;
import io.delta.kernel.types.MapType;
import io.delta.kernel.types.StringType;
import io.delta.kernel.types.StructField;
import io.delta.kernel.types.StructType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Translates the schema of a Delta table. */
final class DeltaSchema {
    private final ColumnMappingMode mode;
    private int lastId;

    private DeltaSchema(ColumnMappingMode mode) {
        this.mode = mode;
    }

    static TableSchema of(Snapshot snapshot) throws IOException {
        ColumnMappingMode mode = ColumnMapping.getColumnMappingMode(snapshot.getTableProperties());
        return new TableSchema(
                new DeltaSchema(mode).struct(snapshot.getSchema()),
                mode == ColumnMappingMode.ID ? Matching.ID_OR_NAME : Matching.NAME,
                false);
    }

    private TableType.Struct struct(StructType struct) throws IOException {
        List<TableType.Field> fields = new ArrayList<>();
        for (StructField field : struct.fields()) {
            int id = mode == ColumnMappingMode.ID ? ColumnMapping.getColumnId(field) : ++lastId;
            String stored = mode == ColumnMappingMode.NONE ? field.getName() : ColumnMapping.getPhysicalName(field);
            // Delta's defaults apply only to later writes.
            fields.add(new TableType.Field(
                    field.getName(), id, List.of(stored), type(field.getDataType(), field.getName()), null, false));
        }
        return new TableType.Struct(fields);
    }

    private TableType type(DataType type, String column) throws IOException {
        if (type instanceof StructType struct) {
            return struct(struct);
        }
        if (type instanceof ArrayType array) {
            return new TableType.ListOf(type(array.getElementType(), column));
        }
        if (type instanceof MapType map) {
            return new TableType.MapOf(type(map.getKeyType(), column), type(map.getValueType(), column));
        }
        if (type instanceof DecimalType decimal) {
            return new TableType.Decimal(decimal.getScale());
        }
        if (type instanceof StringType) {
            return Simple.STRING;
        }
        return switch (type.toString()) {
            case "boolean" -> Simple.BOOLEAN;
            case "byte", "short", "integer", "long" -> Simple.INTEGER;
            case "float" -> Simple.FLOAT;
            case "double" -> Simple.DOUBLE;
            case "binary" -> Simple.BINARY;
            case "date" -> Simple.DATE;
            case "timestamp" -> Simple.TIMESTAMP_UTC;
            case "timestamp_ntz" -> Simple.TIMESTAMP;
            case "variant" -> Simple.VARIANT;
            default -> throw Failures.unsupported("has column " + column + " of type " + type);
        };
    }
}
