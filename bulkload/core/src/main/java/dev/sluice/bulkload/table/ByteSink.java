package dev.sluice.bulkload.table;

import java.util.Arrays;

/** An array that grows as bytes and numbers are put at its end. */
final class ByteSink {
    private byte[] bytes = new byte[32];
    private int length;

    /** Good until more is put in. */
    byte[] array() {
        return bytes;
    }

    int length() {
        return length;
    }

    /** Drops what is behind so many bytes. */
    ByteSink cut(int kept) {
        length = kept;
        return this;
    }

    /** Adds so many bytes that the caller fills, and returns where they begin. */
    int extend(int more) {
        int from = length;
        length = Math.addExact(from, more);
        if (length > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length, bytes.length + bytes.length / 2));
        }
        return from;
    }

    ByteSink put(byte[] source, int offset, int count) {
        int at = extend(count);
        System.arraycopy(source, offset, bytes, at, count);
        return this;
    }

    ByteSink putFixed(long number, int count) {
        int at = extend(count);
        for (int i = 0; i < count; i++) {
            bytes[at + i] = (byte) (number >>> (Byte.SIZE * i));
        }
        return this;
    }

    /** Seven bits in each byte, the lowest first. */
    ByteSink putVarint(long number) {
        int at = extend(Long.BYTES + 2);
        long rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            bytes[at++] = (byte) (rest | 0x80);
        }
        bytes[at] = (byte) rest;
        return cut(at + 1);
    }

    byte[] toArray() {
        return Arrays.copyOf(bytes, length);
    }
}
