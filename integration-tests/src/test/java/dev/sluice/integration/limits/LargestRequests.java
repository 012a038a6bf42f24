package dev.sluice.integration.limits;

import dev.sluice.wire.BareType;
import dev.sluice.wire.Blob;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.thrift.TBase;

/** Makes the largest variants of a request: in each, one text fills the size limit, or one list the element limit. */
final class LargestRequests {
    /** Left for the other fields of a request. */
    private static final int SLACK_BYTES = 4 << 10;

    private static final int SLACK_ELEMENTS = 16;

    private final byte[] bytes;
    private final String text;
    private final int elements;

    LargestRequests(int bytesMax, int elementsMax) {
        bytes = new byte[bytesMax - SLACK_BYTES];
        Arrays.fill(bytes, 2, bytes.length, (byte) 'x'); // also a stored key, with an empty hash key
        text = "x".repeat(bytes.length);
        elements = elementsMax - SLACK_ELEMENTS;
    }

    /** The sample itself if nothing in it has a variable size. */
    List<TBase<?, ?>> of(TBase<?, ?> sample) {
        List<TBase<?, ?>> largest = new ArrayList<>();
        variants(sample).forEach(variant -> largest.add((TBase<?, ?>) variant));
        return largest.isEmpty() ? List.of(sample) : largest;
    }

    private List<Object> variants(Object value) {
        List<Object> variants = new ArrayList<>();
        if (value instanceof String string && !string.isEmpty()) {
            variants.add(text);
        } else if (value instanceof Blob blob && blob.bytes().length > 0) {
            variants.add(Blob.of(bytes));
        } else if (value instanceof ByteBuffer) {
            variants.add(ByteBuffer.wrap(bytes));
        } else if (value instanceof List<?> list && !list.isEmpty()) {
            Object first = list.get(0);
            long fit = bytes.length / TestConnection.sizeOf(first);
            variants.add(Collections.nCopies((int) Math.min(fit, elements / (1 + elementsIn(first))), first));
            variants(first).forEach(variant -> variants.add(List.of(variant)));
        } else if (isStruct(value)) {
            for (Field field : fields(value)) {
                for (Object variant : variants(get(field, value))) {
                    variants.add(with((TBase<?, ?>) value, field, variant));
                }
            }
        }
        return variants;
    }

    private static int elementsIn(Object value) {
        if (value instanceof List<?> list) {
            return list.size()
                    + list.stream().mapToInt(LargestRequests::elementsIn).sum();
        }
        return isStruct(value)
                ? fields(value).stream()
                        .mapToInt(field -> elementsIn(get(field, value)))
                        .sum()
                : 0;
    }

    private static boolean isStruct(Object value) {
        return value instanceof TBase && !(value instanceof BareType);
    }

    private static List<Field> fields(Object struct) {
        return Arrays.stream(struct.getClass().getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    /** An unset field is returned as an empty list. */
    private static Object get(Field field, Object struct) {
        try {
            field.setAccessible(true);
            Object value = field.get(struct);
            return value == null ? List.of() : value;
        } catch (IllegalAccessException e) {
            throw new LinkageError(field + " cannot be read", e);
        }
    }

    private static Object with(TBase<?, ?> struct, Field field, Object value) {
        try {
            Object copy = struct.deepCopy();
            field.set(copy, value);
            return copy;
        } catch (IllegalAccessException e) {
            throw new LinkageError(field + " cannot be set", e);
        }
    }
}
