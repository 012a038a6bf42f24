package dev.sluice.replica.atomic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The expected values are Valkey's on x86-64. */
final class FloatTextTest {
    @ParameterizedTest
    @CsvSource({
        "10.5, 0.1, 10.6",
        "0.1, 0.2, 0.3",
        "1000.1, 0.1, 1000.19999999999999996",
        "5.0e3, 2.0E2, 5200",
        "0x1.8p1, -3., 0",
        "0, -1e-30, 0",
        "18446744073709551616, 1, 18446744073709551616",
        "inf, -inf,",
        "1e4932, 1e4932,"
    })
    void sums(String base, String increment, String expected) {
        byte[] sum = FloatText.sum(
                requireNonNull(FloatText.parse(base.getBytes(UTF_8))),
                requireNonNull(FloatText.parse(increment.getBytes(UTF_8))));

        assertThat(sum == null ? null : new String(sum, UTF_8)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " 1", "1 ", ".", "1e", "0x", "nan", "1.2.3", "1e4933", "1e-5000", "1e99999999999"})
    void refuses(String text) {
        assertThat(FloatText.parse(text.getBytes(UTF_8))).isNull();
    }
}
