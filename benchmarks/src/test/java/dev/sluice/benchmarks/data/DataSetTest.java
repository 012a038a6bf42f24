package dev.sluice.benchmarks.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class DataSetTest {
    @Test
    void aRowAcceptsItsOwnVersionsButNoNeighboringOrTruncatedValue() {
        DataSet data = new DataSet(1_000, 100, 1);

        for (long draw = -5; draw < 5; draw++) {
            byte[] value = data.value(700, draw);
            assertThat(data.isValueOf(700, value)).isTrue();
            assertThat(data.isValueOf(701, value)).isFalse();
            assertThat(data.isValueOf(700, Arrays.copyOf(value, 99))).isFalse();
        }
    }
}
