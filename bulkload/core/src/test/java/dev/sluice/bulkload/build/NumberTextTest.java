package dev.sluice.bulkload.build;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.sluice.testing.Effort;
import java.math.BigDecimal;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the direct formatting of numbers with {@link BigDecimal}, and with {@link FloatText#plain}, whose digits come from Jackson. */
@Tag("slow")
class NumberTextTest {
    private static final int SAMPLES = Effort.count(100_000, 400_000);

    private final SplittableRandom random = new SplittableRandom(Long.getLong("sluice.seeds.first", 0));
    private final byte[] buffer = new byte[DecimalText.TARGET_BYTES];

    @Test
    void limitsAndPowers() {
        for (double number :
                new double[] {0, Double.NaN, Double.POSITIVE_INFINITY, Double.MAX_VALUE, Float.MAX_VALUE}) {
            checkWithNeighbors(number);
        }
        for (int exponent = -1074; exponent <= 1023; exponent++) {
            checkWithNeighbors(Math.scalb(1.0, exponent));
        }
        for (int exponent = -323; exponent <= 308; exponent++) {
            checkWithNeighbors(Double.parseDouble("1e" + exponent));
        }
    }

    @Test
    void randomFloats() {
        for (int i = 0; i < SAMPLES; i++) {
            double number = Math.scalb(random.nextDouble(-2, 2), random.nextInt(-14, i % 8 == 0 ? 56 : 24));
            check(number, false);
            check((float) number, true);
        }
    }

    /** A number with few significant bits is often halfway between two shortest decimals. */
    @Test
    void ties() {
        for (int i = 0; i < SAMPLES; i++) {
            check(Math.scalb((double) (random.nextLong() >> random.nextInt(10, 50)), -random.nextInt(24)), false);
            check(Math.scalb((float) (random.nextInt() >> random.nextInt(7, 28)), -random.nextInt(14)), true);
        }
    }

    @Test
    void floatsWithFewDigits() {
        for (int i = 0; i < SAMPLES; i++) {
            double number = (random.nextInt() >> random.nextInt(6, 28)) / Math.pow(10, random.nextInt(7));
            check(number, false);
            check((float) number, true);
        }
        assertThat(shortText(FloatText.shortValue(-999.99, false))).isEqualTo("-999.99");
    }

    @Test
    void decimals() {
        for (int scale = 0; scale <= 20; scale++) {
            assertThat(DecimalText.shortValue(Long.MIN_VALUE, scale)).isEqualTo(ShortValue.UNAVAILABLE);
            checkDecimal(Long.MAX_VALUE, scale);
            for (int digits = 0; digits <= 18; digits++) {
                long power = BigDecimal.TEN.pow(digits).longValueExact();
                checkDecimal(power, scale);
                checkDecimal(power - 1, scale);
            }
        }
        for (int i = 0; i < SAMPLES; i++) {
            checkDecimal(random.nextLong() >>> random.nextInt(1, 64), random.nextInt(i % 2 == 0 ? 7 : 21));
        }
    }

    private void checkDecimal(long magnitude, int scale) {
        for (long unscaled : new long[] {magnitude, -magnitude}) {
            String expected = BigDecimal.valueOf(unscaled, scale).toPlainString();
            assertEquals(expected, text(DecimalText.write(unscaled, scale, buffer, 0)));
            long value = DecimalText.shortValue(unscaled, scale);
            if (expected.length() <= ShortValue.BYTES_MAX) {
                assertEquals(expected, shortText(value));
            } else {
                assertEquals(ShortValue.UNAVAILABLE, value, expected);
            }
        }
    }

    private void checkWithNeighbors(double magnitude) {
        for (double number : new double[] {magnitude, -magnitude}) {
            for (int step = -2; step <= 2; step++) {
                check(Double.longBitsToDouble(Double.doubleToRawLongBits(number) + step), false);
                check(FloatText.ofSingle(Float.floatToRawIntBits((float) number) + step), true);
            }
            assertEquals(FloatText.json(number, false), text(FloatText.write(number, false, true, buffer, 0)));
        }
    }

    private void check(double number, boolean isSingle) {
        String expected = FloatText.plain(number, isSingle);
        assertTrue(expected.length() <= FloatText.BYTES_MAX, expected);
        assertEquals(expected, text(FloatText.write(number, isSingle, false, buffer, 0)));
        long value = FloatText.shortValue(number, isSingle);
        if (value != ShortValue.UNAVAILABLE) {
            assertEquals(expected, shortText(value));
        }
    }

    private String shortText(long value) {
        return text(ShortValue.copy(value, buffer));
    }

    private String text(int length) {
        return new String(buffer, 0, length, UTF_8);
    }
}
