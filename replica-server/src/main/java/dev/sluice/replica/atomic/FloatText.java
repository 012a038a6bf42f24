package dev.sluice.replica.atomic;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Adds floating-point numbers that are stored as text, with the digits that Redis gives on x86-64: the syntax of C's {@code strtold}, a
 * mantissa of 64 bits, and at most 17 decimal places.
 */
final class FloatText {
    private static final int TEXT_BYTES_MAX = 5119;
    private static final int MANTISSA_BITS = 64;
    private static final int DECIMAL_PLACES = 17;

    /** The magnitudes that the format holds, as powers of two. */
    private static final int EXPONENT_MIN = -16_445;

    private static final int EXPONENT_MAX = 16_384;

    private static final Pattern DECIMAL = Pattern.compile("(?i)([+-]?)(?=\\.?\\d)(\\d*+)\\.?(\\d*+)(?:e([+-]?\\d+))?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("(?i)([+-]?)0x(?=\\.?\\p{XDigit})(\\p{XDigit}*+)\\.?(\\p{XDigit}*+)(?:p([+-]?\\d+))?");
    private static final Pattern INFINITY = Pattern.compile("(?i)[+-]?inf(?:inity)?");

    /** The value {@code mantissa * 2^exponent}. */
    record Binary(BigInteger mantissa, int exponent) {
        static final Binary ZERO = new Binary(BigInteger.ZERO, 0);
        private static final Binary INFINITE = new Binary(BigInteger.ONE, EXPONENT_MAX);

        boolean isFinite() {
            return magnitude() <= EXPONENT_MAX;
        }

        private int magnitude() {
            return mantissa.abs().bitLength() + exponent;
        }
    }

    private FloatText() {}

    /** Returns null if the text is not a number, or is out of range. */
    static @Nullable Binary parse(byte[] bytes) {
        String text = bytes.length > TEXT_BYTES_MAX ? "" : new String(bytes, ISO_8859_1);
        Matcher parts = DECIMAL.matcher(text);
        boolean isDecimal = parts.matches();
        if (!isDecimal && !parts.usePattern(HEXADECIMAL).matches()) {
            return INFINITY.matcher(text).matches() ? Binary.INFINITE : null;
        }
        BigInteger digits = new BigInteger(parts.group(1) + parts.group(2) + parts.group(3), isDecimal ? 10 : 16);
        if (digits.signum() == 0) {
            return Binary.ZERO;
        }
        BigInteger power = new BigInteger(parts.group(4) == null ? "0" : parts.group(4))
                .subtract(BigInteger.valueOf(
                        (isDecimal ? 1L : 4L) * parts.group(3).length()));
        // No digits could bring such a power back into range.
        if (power.bitLength() > (isDecimal ? 14 : 16)) {
            return null;
        }
        int exponent = power.intValueExact();
        BigInteger fives = BigInteger.valueOf(5).pow(isDecimal ? Math.abs(exponent) : 0);
        Binary number = exponent < 0
                ? rounded(digits, fives, exponent)
                : rounded(digits.multiply(fives), BigInteger.ONE, exponent);
        return number.isFinite() && number.magnitude() >= EXPONENT_MIN ? number : null;
    }

    /** Returns null if a term or the sum is infinite. */
    static byte @Nullable [] sum(Binary a, Binary b) {
        int exponent = Math.min(a.exponent(), b.exponent());
        BigInteger exact =
                a.mantissa().shiftLeft(a.exponent() - exponent).add(b.mantissa().shiftLeft(b.exponent() - exponent));
        Binary sum = exact.signum() == 0 ? Binary.ZERO : rounded(exact, BigInteger.ONE, exponent);
        if (!a.isFinite() || !b.isFinite() || !sum.isFinite()) {
            return null;
        }
        String text = new BigDecimal(sum.mantissa().shiftLeft(Math.max(0, sum.exponent())))
                .divide(
                        new BigDecimal(BigInteger.ONE.shiftLeft(Math.max(0, -sum.exponent()))),
                        DECIMAL_PLACES,
                        RoundingMode.HALF_EVEN)
                .toPlainString();
        return text.replaceFirst("\\.?0{0,17}$", "").getBytes(ISO_8859_1);
    }

    /** Rounds {@code dividend / divisor * 2^exponent} to the nearest mantissa. */
    private static Binary rounded(BigInteger dividend, BigInteger divisor, int exponent) {
        int shift = MANTISSA_BITS - dividend.abs().bitLength() + divisor.bitLength();
        BigInteger scaled = dividend.shiftLeft(Math.max(0, shift));
        BigInteger unit = divisor.shiftLeft(Math.max(0, -shift));
        int excess = scaled.abs().divide(unit).bitLength() - MANTISSA_BITS;
        BigDecimal mantissa =
                new BigDecimal(scaled).divide(new BigDecimal(unit.shiftLeft(excess)), 0, RoundingMode.HALF_EVEN);
        return new Binary(mantissa.toBigIntegerExact(), exponent - shift + excess);
    }
}
