package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import dev.sluice.common.data.StoredValue;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory layout of a row: key length, value length, key and value. A long value may be replaced by its expiry and the offset of its
 * data in a {@link ValueFile}.
 */
@Internal
public final class RowBytes {
    /** The maximum size of a row, and of an input record. */
    public static final int ROW_BYTES_MAX = 8 * 1024 * 1024;

    public static final int LENGTHS_BYTES = 2 * Integer.BYTES;

    /** Size of a reference to a value in a file. */
    static final int REFERENCE_BYTES = Integer.BYTES + Long.BYTES;

    private static final int IN_FILE = Integer.MIN_VALUE;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private RowBytes() {}

    public static void putLengths(byte[] block, int offset, int keyLength, int valueLength) {
        putInt(block, offset, keyLength);
        putInt(block, offset + Integer.BYTES, valueLength);
    }

    /** Writes the lengths and the reference for a value whose data is in a file. */
    static void putFileReference(
            byte[] block, int offset, int keyLength, int valueLength, int expireTs, long fileOffset) {
        putLengths(block, offset, keyLength, valueLength | IN_FILE);
        putInt(block, offset + LENGTHS_BYTES + keyLength, expireTs);
        putInt(block, offset + LENGTHS_BYTES + keyLength + Integer.BYTES, (int) (fileOffset >>> Integer.SIZE));
        putInt(block, offset + LENGTHS_BYTES + keyLength + 2 * Integer.BYTES, (int) fileOffset);
    }

    public static int keyLength(byte[] block, int offset) {
        return intAt(block, offset);
    }

    public static int valueLength(byte[] block, int offset) {
        return intAt(block, offset + Integer.BYTES) & ~IN_FILE;
    }

    public static boolean isInFile(byte[] block, int offset) {
        return intAt(block, offset + Integer.BYTES) < 0;
    }

    public static int expireTs(byte[] block, int offset) {
        return intAt(block, offset + LENGTHS_BYTES + keyLength(block, offset));
    }

    public static long fileOffset(byte[] block, int offset) {
        return word(block, offset + LENGTHS_BYTES + keyLength(block, offset) + Integer.BYTES);
    }

    /** Reads a big-endian long. */
    public static long word(byte[] block, int offset) {
        return (long) LONG.get(block, offset);
    }

    /** Writes the {@link StoredValue} header of a bulk-loaded row, whose timetag is 0. */
    static void putValueHeader(byte[] block, int at, int expireTs) {
        putInt(block, at, expireTs);
        putInt(block, at + Integer.BYTES, 0);
        putInt(block, at + 2 * Integer.BYTES, 0);
    }

    private static int intAt(byte[] block, int at) {
        return (int) INT.get(block, at);
    }

    private static void putInt(byte[] block, int at, int number) {
        INT.set(block, at, number);
    }

    /** The size of a row together with its value, wherever that is. */
    public static int length(byte[] block, int offset) {
        return LENGTHS_BYTES + keyLength(block, offset) + valueLength(block, offset);
    }

    /** Copies a row whose value is in the file to the start of the target, together with that value. */
    public static void resolve(byte[] block, int offset, ValueFile file, byte[] target) {
        int keyLength = keyLength(block, offset);
        int valueLength = valueLength(block, offset);
        putLengths(target, 0, keyLength, valueLength);
        System.arraycopy(block, offset + LENGTHS_BYTES, target, LENGTHS_BYTES, keyLength);
        putValueHeader(target, LENGTHS_BYTES + keyLength, expireTs(block, offset));
        int header = StoredValue.HEADER_BYTES;
        file.copy(fileOffset(block, offset), target, LENGTHS_BYTES + keyLength + header, valueLength - header);
    }

    /** The stored value of a row. */
    public static byte[] value(byte[] block, int offset, @Nullable ValueFile file) throws IOException {
        if (file != null && isInFile(block, offset)) {
            byte[] row = new byte[length(block, offset)];
            resolve(block, offset, file, row);
            return value(row, 0, null);
        }
        int from = offset + LENGTHS_BYTES + keyLength(block, offset);
        return Arrays.copyOfRange(block, from, from + valueLength(block, offset));
    }
}
