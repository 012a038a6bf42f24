package dev.sluice.bulkload.parquet;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.FloatText;
import dev.sluice.bulkload.input.lake.TableType;
import dev.sluice.bulkload.input.lake.TableType.Simple;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.GeometryType;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.MicroSeconds;
import org.apache.parquet.format.NanoSeconds;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.TimeType;
import org.apache.parquet.format.TimeUnit;
import org.apache.parquet.format.TimestampType;
import org.apache.parquet.format.Type;
import org.apache.parquet.format.UUIDType;
import org.jspecify.annotations.Nullable;

/** The stored forms of a lake table's types. A value has the same form whichever writer stored it, and under whichever earlier type. */
final class TableFormats {
    /** The footer of a writer without quirks. */
    static final Footer PLAIN = new Footer(column(new SchemaElement("")), List.of(), 0, Map.of(), "");

    private static final int UUID_BYTES = 16;

    private TableFormats() {}

    /** Returns null if the type cannot hold the stored values exactly. */
    static @Nullable ValueFormat of(TableType type, Shape.Leaf stored, Footer footer) throws IOException {
        SchemaNode column = stored.column;
        Type physical = column.element().getType();
        boolean isDecimal = ValueFormats.isDecimal(column);
        boolean isInteger = (physical == Type.INT32 || physical == Type.INT64)
                && !isDecimal
                && TimeFormats.stored(column, footer) == null;
        boolean isBytes = (physical == Type.BYTE_ARRAY || physical == Type.FIXED_LEN_BYTE_ARRAY) && !isDecimal;
        if (column.is(LogicalType._Fields.UNKNOWN)) {
            return stored.format;
        }
        if (type instanceof TableType.Decimal decimal && (isDecimal || isInteger)) {
            return rescaled(stored.format, isDecimal ? ValueFormats.scale(column) : 0, decimal.scale());
        }
        if (!(type instanceof Simple simple)) {
            return null;
        }
        Shape.Leaf canonical = canonical(type, column.path());
        return switch (simple) {
            case BOOLEAN, FLOAT -> physical == canonical.column.element().getType() ? stored.format : null;
            case INTEGER -> isInteger ? stored.format : null;
            case DOUBLE ->
                switch (physical) {
                    case DOUBLE -> stored.format;
                    case FLOAT -> ValueFormats.floating(value -> FloatText.ofSingle((int) value.number), false);
                    case INT32 -> isInteger ? ValueFormats.floating(value -> (double) value.number, false) : null;
                    default -> null;
                };
            case STRING, BINARY, GEOMETRY -> isBytes ? canonical.format : null;
            case UUID -> isBytes && column.valueBytes() == UUID_BYTES ? canonical.format : null;
            case DATE -> TimeFormats.isDate(column) ? stored.format : null;
            case TIME -> TimeFormats.localTime(column);
            case TIMESTAMP, TIMESTAMP_UTC, TIMESTAMP_NANOS, TIMESTAMP_NANOS_UTC ->
                TimeFormats.timestamp(column, footer, isUtc(simple), hasNanos(simple));
            case VARIANT, UNKNOWN -> null;
        };
    }

    /** The column in which a writer would store a type that is not nested. */
    static Shape.Leaf canonical(TableType type, String path) throws IOException {
        SchemaElement element = new SchemaElement(path).setType(Type.BYTE_ARRAY);
        SchemaNode column = column(
                type instanceof TableType.Decimal decimal
                        ? element.setConverted_type(ConvertedType.DECIMAL).setScale(decimal.scale())
                        : annotated(element, (Simple) type));
        return new Shape.Leaf(column, ValueFormats.of(column, PLAIN, new WriterTypes(PLAIN)));
    }

    /** A constant as its {@linkplain #canonical canonical} column would hold it. */
    static Value physical(TableType type, Object constant) {
        Value value = new Value();
        byte[] bytes = {};
        switch (constant) {
            case BigDecimal decimal -> bytes = decimal.unscaledValue().toByteArray();
            case Number number ->
                value.number = type.equals(Simple.FLOAT)
                        ? Float.floatToRawIntBits(number.floatValue())
                        : type.equals(Simple.DOUBLE)
                                ? Double.doubleToRawLongBits(number.doubleValue())
                                : number.longValue();
            case Boolean flag -> value.number = flag ? 1 : 0;
            case UUID uuid ->
                bytes = ByteBuffer.allocate(UUID_BYTES)
                        .putLong(uuid.getMostSignificantBits())
                        .putLong(uuid.getLeastSignificantBits())
                        .array();
            case ByteBuffer buffer -> {
                bytes = new byte[buffer.remaining()];
                buffer.duplicate().get(bytes);
            }
            default -> bytes = ((String) constant).getBytes(UTF_8);
        }
        value.set(bytes, 0, bytes.length);
        return value;
    }

    private static SchemaElement annotated(SchemaElement bytes, Simple type) {
        TimeUnit unit = hasNanos(type) ? TimeUnit.NANOS(new NanoSeconds()) : TimeUnit.MICROS(new MicroSeconds());
        return switch (type) {
            case BOOLEAN -> bytes.setType(Type.BOOLEAN);
            case INTEGER -> bytes.setType(Type.INT64);
            case FLOAT -> bytes.setType(Type.FLOAT);
            case DOUBLE -> bytes.setType(Type.DOUBLE);
            case STRING -> bytes.setConverted_type(ConvertedType.UTF8);
            case BINARY, VARIANT, UNKNOWN -> bytes;
            case GEOMETRY -> bytes.setLogicalType(LogicalType.GEOMETRY(new GeometryType()));
            case UUID ->
                bytes.setType(Type.FIXED_LEN_BYTE_ARRAY)
                        .setType_length(UUID_BYTES)
                        .setLogicalType(LogicalType.UUID(new UUIDType()));
            case DATE -> bytes.setType(Type.INT32).setConverted_type(ConvertedType.DATE);
            case TIME -> bytes.setType(Type.INT64).setLogicalType(LogicalType.TIME(new TimeType(false, unit)));
            case TIMESTAMP, TIMESTAMP_UTC, TIMESTAMP_NANOS, TIMESTAMP_NANOS_UTC ->
                bytes.setType(Type.INT64).setLogicalType(LogicalType.TIMESTAMP(new TimestampType(isUtc(type), unit)));
        };
    }

    private static @Nullable ValueFormat rescaled(ValueFormat stored, int from, int to) {
        if (from < 0 || to <= from) {
            return to == from ? stored : null;
        }
        String zeros = (from == 0 ? "." : "") + "0".repeat(to - from);
        return ValueFormat.bare((value, out) -> {
            stored.text().write(value, out);
            out.add(zeros);
        });
    }

    private static boolean isUtc(Simple type) {
        return type == Simple.TIMESTAMP_UTC || type == Simple.TIMESTAMP_NANOS_UTC;
    }

    private static boolean hasNanos(Simple type) {
        return type == Simple.TIMESTAMP_NANOS || type == Simple.TIMESTAMP_NANOS_UTC;
    }

    private static SchemaNode column(SchemaElement element) {
        return new SchemaNode(element, element.getName(), 0, 0, -1, List.of());
    }
}
