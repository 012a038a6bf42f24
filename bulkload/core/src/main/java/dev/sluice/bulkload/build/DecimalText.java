package dev.sluice.bulkload.build;

import dev.sluice.bulkload.rows.ShortBytes;
import dev.sluice.common.Internal;
import java.util.stream.LongStream;

/** Writes integers and decimals as ASCII, eight digits at a time and without allocating. */
@Internal
public final class DecimalText {
    /** The space that the target array needs from the offset on. The bytes after the written number may be overwritten. */
    public static final int TARGET_BYTES = 32;

    private static final long[] POWERS_OF_TEN =
            LongStream.iterate(1, power -> 10 * power).limit(19).toArray();
    private static final long ASCII_ZEROS = 0x3030_3030_3030_3030L;
    private static final int WORD_DIGITS = 8;
    private static final long WORD_LIMIT = 100_000_000;
    private static final long SHORT_LIMIT = 10_000_000;
    private static final int SHORT_SCALE_MAX = 5;

    private DecimalText() {}

    /**
     * Writes a number with a point before its last {@code scale} digits, and returns the offset after it.
     *
     * @param unscaled any number except the minimum long
     * @param scale from 0 to 20
     */
    public static int write(long unscaled, int scale, byte[] target, int offset) {
        target[offset] = '-';
        int at = offset + (int) (unscaled >>> (Long.SIZE - 1));
        long rest = Math.abs(unscaled);
        if (scale == 0) {
            return writePadded(rest, 1, target, at);
        }
        if (scale >= POWERS_OF_TEN.length || rest < POWERS_OF_TEN[scale]) {
            target[at++] = '0';
        } else {
            long integer = rest / POWERS_OF_TEN[scale];
            at = writePadded(integer, 1, target, at);
            rest -= integer * POWERS_OF_TEN[scale];
        }
        target[at] = '.';
        return writeDigits(rest, scale, target, at + 1);
    }

    /** Writes a non-negative number with leading zeros up to {@code digitsMin}, at most 20, and returns the offset after it. */
    public static int writePadded(long number, int digitsMin, byte[] target, int offset) {
        // 1233 / 4096 approximates log10(2), which gives the number of digits or one fewer.
        int estimate = ((Long.SIZE - Long.numberOfLeadingZeros(number)) * 1233) >>> 12;
        int digits = number < POWERS_OF_TEN[estimate] ? estimate : estimate + 1;
        return writeDigits(number, Math.max(digits, digitsMin), target, offset);
    }

    /** Returns the text of {@link #write} as a {@link ShortValue}. Accepts any number, and any scale that is not negative. */
    public static long shortValue(long unscaled, int scale) {
        if (unscaled <= -SHORT_LIMIT || unscaled >= SHORT_LIMIT || scale > SHORT_SCALE_MAX) {
            return ShortValue.UNAVAILABLE;
        }
        long digits = eightDigits(Math.abs(unscaled));
        int onesDigitShift = Byte.SIZE * (WORD_DIGITS - 1 - scale);
        int leadingZeros = Long.numberOfTrailingZeros(digits | 1L << onesDigitShift) >>> 3;
        long text = digits | ASCII_ZEROS;
        if (scale > 0) {
            // The integer part moves over a leading zero, which frees a byte for the point.
            long fractionMask = -1L << (onesDigitShift + Byte.SIZE);
            text = (text & ~fractionMask) >>> Byte.SIZE | (long) '.' << onesDigitShift | (text & fractionMask);
            leadingZeros--;
        }
        text >>>= Byte.SIZE * leadingZeros;
        int length = WORD_DIGITS - leadingZeros;
        if (unscaled < 0) {
            text = text << Byte.SIZE | '-';
            length++;
        }
        return length <= ShortValue.BYTES_MAX ? ShortValue.of(text, length) : ShortValue.UNAVAILABLE;
    }

    private static int writeDigits(long number, int digits, byte[] target, int offset) {
        if (digits <= WORD_DIGITS) {
            ShortBytes.putWord(
                    target, offset, (eightDigits(number) | ASCII_ZEROS) >>> (Byte.SIZE * (WORD_DIGITS - digits)));
        } else {
            int at = writeDigits(number / WORD_LIMIT, digits - WORD_DIGITS, target, offset);
            ShortBytes.putWord(target, at, eightDigits(number % WORD_LIMIT) | ASCII_ZEROS);
        }
        return offset + digits;
    }

    /**
     * Returns one digit per byte, with the most significant in the lowest byte. Each step halves all groups of digits at once: multiplying
     * and shifting divides each group by 100, and then by 10.
     */
    private static long eightDigits(long number) {
        long fours = number / 10_000 | (number % 10_000) << 32;
        long hundreds = ((fours * 5243) >>> 19) & 0x0000_007f_0000_007fL;
        long pairs = hundreds | (fours - 100 * hundreds) << 16;
        long tens = ((pairs * 103) >>> 10) & 0x000f_000f_000f_000fL;
        return tens | (pairs - 10 * tens) << 8;
    }
}
