package dev.sluice.bulkload.parquet;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A value that a lake table's metadata gives all rows of a file: a partition value, a default or a null. */
final class ConstantShape extends Shape {
    /** The column that would hold the value. It is never read. */
    final Shape.Leaf prototype;

    private final @Nullable Value value;
    private final byte @Nullable [] text;
    private final byte @Nullable [] json;

    ConstantShape(Shape.Leaf prototype, @Nullable Value value) throws BadValueException {
        super(List.of());
        this.prototype = prototype;
        this.value = value;
        this.text = value == null ? null : written(prototype.format.text(), value);
        this.json = value == null ? null : written(prototype.format.json(), value);
    }

    ConstantShape formattedAs(Shape.Leaf other) throws BadValueException {
        return new ConstantShape(other, value);
    }

    @Override
    boolean json(Shape.Source source) throws IOException {
        return add(json, source);
    }

    @Override
    boolean text(Shape.Source source) throws IOException {
        return add(text, source);
    }

    private static boolean add(byte @Nullable [] bytes, Shape.Source source) throws IOException {
        if (bytes != null) {
            source.out().add(bytes);
        }
        return bytes != null;
    }

    private static byte[] written(ValueFormat.Writer writer, Value value) throws BadValueException {
        TextBuffer out = new TextBuffer();
        writer.write(value, out);
        return out.cut(0);
    }

    /** A field without columns, which is null where its struct is. Another column of the struct shows where that is. */
    static final class InStruct extends Shape {
        final Shape field;
        private final SchemaNode group;

        InStruct(Shape.Struct struct, Shape field) {
            super(struct.leaves.subList(0, 1));
            this.group = struct.group;
            this.field = field;
        }

        @Override
        boolean json(Shape.Source source) throws IOException {
            return consumeStruct(source) && field.json(source);
        }

        @Override
        boolean text(Shape.Source source) throws IOException {
            return consumeStruct(source) && field.text(source);
        }

        private boolean consumeStruct(Shape.Source source) throws IOException {
            Entries column = source.reader(leaves.get(0));
            boolean isPresent = column.definition() >= group.definition();
            do {
                column.read(source.value());
            } while (column.repetition() > group.repetition());
            return isPresent;
        }
    }
}
