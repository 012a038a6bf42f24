package dev.sluice.bulkload.spark;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.KeyTemplate;
import dev.sluice.bulkload.build.RecordEncoder;
import java.util.List;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.jspecify.annotations.Nullable;

/** Combines several columns into one binary column: a hash key, or an entity as {@link RecordEncoder} defines it. */
final class RecordColumns {
    private RecordColumns() {}

    static Column column(StructField field) {
        return functions.col("`" + field.name().replace("`", "``") + "`");
    }

    /** The key is null if any of its parts is. Only joined columns are encoded. */
    static Column hashKey(List<StructField> parts, @Nullable KeyTemplate template) {
        DataType[] types = types(parts);
        if (template == null && types.length == 1 && ValueText.isBytes(types[0])) {
            return column(parts.get(0)).cast(DataTypes.BinaryType);
        }
        return combined(parts, record -> {
            if (record.anyNull()) {
                return null;
            }
            if (template == null && types.length == 1) {
                return ValueText.stored(record.get(0), types[0]);
            }
            RecordEncoder key = new RecordEncoder();
            for (int i = 0; i < types.length; i++) {
                byte[] part = ValueText.stored(record.get(i), types[i]);
                if (template == null) {
                    key.addKeyPart(part, 0, part.length);
                } else {
                    template.addPart(key, i, part, 0, part.length);
                }
            }
            return key.toArray();
        });
    }

    /** Takes the columns in the order of their names, which is {@link RecordEncoder#NAME_ORDER}. */
    static Column entity(List<String> names, List<StructField> fields) {
        DataType[] types = types(fields);
        byte[][] sortKeys = names.stream().map(name -> name.getBytes(UTF_8)).toArray(byte[][]::new);
        return combined(fields, record -> {
            RecordEncoder entity = new RecordEncoder();
            for (int i = 0; i < types.length; i++) {
                entity.addField(sortKeys[i], record.isNullAt(i) ? null : ValueText.stored(record.get(i), types[i]));
            }
            return entity.toArray();
        });
    }

    private static DataType[] types(List<StructField> fields) {
        return fields.stream().map(StructField::dataType).toArray(DataType[]::new);
    }

    private static Column combined(List<StructField> fields, UDF1<Row, byte @Nullable []> encoder) {
        return functions
                .udf(encoder, DataTypes.BinaryType)
                .apply(functions.struct(
                        fields.stream().map(RecordColumns::column).toArray(Column[]::new)));
    }
}
