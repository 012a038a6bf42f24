package dev.sluice.shell.load;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;

/**
 * The content of a marker: a number, or a record of strings and integers, in which a {@code Long} may be missing. Jackson's {@code ObjectMapper} would load 500 classes for this,
 * which takes longer than a small load.
 */
final class MarkerJson {
    private static final JsonFactory JSON = new JsonFactory();

    private MarkerJson() {}

    static byte[] write(Object value) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (JsonGenerator out = JSON.createGenerator(content)) {
            if (value instanceof Record) {
                out.writeStartObject();
                for (RecordComponent component : value.getClass().getRecordComponents()) {
                    out.writeObjectField(
                            component.getName(), component.getAccessor().invoke(value));
                }
                out.writeEndObject();
            } else {
                out.writeObject(value);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "cannot write a " + value.getClass().getName(), e);
        }
        return content.toByteArray();
    }

    /** Ignores unknown fields, which a later release may add. Throws a {@code JsonProcessingException} for corrupt content. */
    static <T> T read(byte[] content, Class<T> type) throws IOException {
        try (JsonParser in = JSON.createParser(content)) {
            in.nextToken();
            return type.isRecord() ? readRecord(in, type) : type.cast(readValue(in, type));
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("cannot read a " + type.getName(), e);
        }
    }

    private static <T> T readRecord(JsonParser in, Class<T> type) throws IOException, ReflectiveOperationException {
        require(in, JsonToken.START_OBJECT);
        RecordComponent[] components = type.getRecordComponents();
        List<String> names =
                Arrays.stream(components).map(RecordComponent::getName).toList();
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        Object[] values = new Object[components.length];
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            in.nextToken();
            int index = names.indexOf(name);
            if (index < 0) {
                in.skipChildren();
            } else {
                values[index] = readValue(in, types[index]);
            }
        }
        for (int i = 0; i < values.length; i++) {
            if (values[i] == null && types[i] != Long.class) {
                throw new JsonParseException(in, "the field " + names.get(i) + " is missing");
            }
        }
        return type.getDeclaredConstructor(types).newInstance(values);
    }

    private static Object readValue(JsonParser in, Class<?> type) throws IOException {
        if (type == String.class) {
            require(in, JsonToken.VALUE_STRING);
            return in.getText();
        }
        require(in, JsonToken.VALUE_NUMBER_INT);
        if (type == int.class) {
            return in.getIntValue();
        }
        return in.getLongValue();
    }

    private static void require(JsonParser in, JsonToken expected) throws JsonParseException {
        if (in.currentToken() != expected) {
            throw new JsonParseException(in, "expected " + expected + ", found " + in.currentToken());
        }
    }
}
