package dev.sluice.bulkload.build;

import dev.sluice.bulkload.rows.ShortBytes;
import dev.sluice.common.Internal;

/**
 * A null or a value of up to seven bytes, held in a long. Most fields of a table are that short. The bytes of the long, lowest first, are
 * the field as {@link RecordEncoder} writes it, so one store appends it to an entity. The bytes after the value are undefined.
 */
@Internal
public final class ShortValue {
    public static final int BYTES_MAX = Long.BYTES - 1;

    public static final long NULL = 0;

    /** Stands for a value that the caller must read in full, usually because it is too long. */
    public static final long UNAVAILABLE = -1;

    private ShortValue() {}

    /** Returns {@link #UNAVAILABLE} for a range that is too long, or too close to the end of its array to be read as a long. */
    public static long of(byte[] text, int from, int length) {
        return length <= BYTES_MAX && from <= text.length - Long.BYTES
                ? of(ShortBytes.word(text, from), length)
                : UNAVAILABLE;
    }

    /** @param text has its first byte in the lowest bits */
    static long of(long text, int length) {
        return text << Byte.SIZE | (length + 1);
    }

    /** Copies a value that is not null to the start of an array of eight bytes, and returns its length. */
    public static int copy(long value, byte[] target) {
        ShortBytes.putWord(target, 0, value >>> Byte.SIZE);
        return (byte) value - 1;
    }

    /** The number of bytes that the value takes in an entity. */
    static int encodedLength(long value) {
        int first = (byte) value;
        // Adds one for a null, without a branch that sparse tables would make unpredictable.
        return first + ((first - 1) >>> (Integer.SIZE - 1));
    }
}
