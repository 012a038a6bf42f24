package dev.sluice.bulkload.build;

import dev.sluice.bulkload.rows.ShortBytes;
import dev.sluice.common.Internal;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Renders vectors as the JSON arrays that are stored. A vector is a non-empty list of little-endian floats or doubles. It stays binary
 * through the sort, because its text is almost three times as long, and slow to compress in a spill.
 *
 * <p>In an entity, a vector is {@link #MARKER}, a zero byte, the size of an element, and then the elements, encoded like any value. No other
 * value starts like that, because a varint of several bytes never ends with zero. Not thread-safe.
 */
@Internal
public final class BinaryVectors {
    static final byte MARKER = (byte) 0x80;
    public static final int PREFIX_BYTES = 3;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final RecordEncoder rendered = new RecordEncoder();
    private byte[] text = {};

    /** An upper bound for the length of a vector's text. */
    public static long textBytesMax(int elements) {
        return 1 + (FloatText.BYTES_MAX + 1L) * elements;
    }

    /** Returns the text of the vector in this range. */
    public static byte[] toText(byte[] vector, int from, int length, int elementBytes) {
        BinaryVectors vectors = new BinaryVectors();
        int textLength = vectors.render(vector, from, length, elementBytes);
        return Arrays.copyOf(vectors.text, textLength);
    }

    /** Estimates the length of a vector's text from one element. Successive rows sample different elements, so the errors cancel out. */
    public int estimateTextBytes(byte[] vector, int from, int length, int elementBytes, long row) {
        int elements = length / elementBytes;
        int sample = from + (int) (row % elements) * elementBytes;
        return 1 + (render(vector, sample, elementBytes, elementBytes) - 1) * elements;
    }

    /** Returns an array that starts with the entity's values in this range, all as text. It is valid until the next call. */
    public byte[] renderValues(byte[] entity, int from, int to) {
        rendered.clear();
        for (int at = from; at < to; ) {
            int elementBytes = 0;
            if (entity[at] == MARKER && entity[at + 1] == 0) {
                elementBytes = entity[at + 2];
                at += PREFIX_BYTES;
            }
            int lengthPlusOne = 0;
            int shift = 0;
            do {
                lengthPlusOne |= (entity[at] & 0x7f) << shift;
                shift += 7;
            } while (entity[at++] < 0);
            int length = Math.max(0, lengthPlusOne - 1);
            if (elementBytes == 0) {
                rendered.addValue(lengthPlusOne == 0 ? null : entity, at, length);
            } else {
                int textLength = render(entity, at, length, elementBytes);
                rendered.addValue(text, 0, textLength);
            }
            at += length;
        }
        return rendered.bytes();
    }

    /** Fills {@link #text}, and returns the length. */
    private int render(byte[] vector, int from, int length, int elementBytes) {
        int capacity = Math.toIntExact(textBytesMax(length / elementBytes) + DecimalText.TARGET_BYTES);
        if (text.length < capacity) {
            text = new byte[capacity];
        }
        boolean isSingle = elementBytes == Float.BYTES;
        int end = 0;
        for (int at = from; at < from + length; at += elementBytes) {
            double number = isSingle
                    ? FloatText.ofSingle((int) INT.get(vector, at))
                    : Double.longBitsToDouble(ShortBytes.word(vector, at));
            text[end] = ',';
            end = FloatText.write(number, isSingle, true, text, end + 1);
        }
        text[0] = '[';
        text[end] = ']';
        return end + 1;
    }
}
