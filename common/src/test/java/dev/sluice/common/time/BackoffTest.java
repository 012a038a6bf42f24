package dev.sluice.common.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
    @Test
    void doublesUpToTheMaximum() {
        Backoff backoff = new Backoff(50, 1_000);

        assertThat(IntStream.rangeClosed(0, 7).mapToLong(backoff::delayMs))
                .containsExactly(50L, 50L, 100L, 200L, 400L, 800L, 1_000L, 1_000L);
    }

    @Test
    void countingFailuresAndDoublingTheLastDelayAgreeAndNeverOverflow() {
        for (long maxMs : new long[] {3, 7, 60_000, Long.MAX_VALUE}) {
            Backoff backoff = new Backoff(3, maxMs);
            long delayMs = backoff.firstMs();
            for (int failures = 1; failures < 200; failures++) {
                assertThat(backoff.delayMs(failures)).isEqualTo(delayMs).isBetween(3L, maxMs);
                delayMs = backoff.nextMs(delayMs);
            }
            assertThat(backoff.delayMs(Integer.MAX_VALUE)).isEqualTo(maxMs);
        }
    }

    @Test
    void theMaximumAlsoLimitsTheFirstDelay() {
        assertThat(new Backoff(500, 100).delayMs(1)).isEqualTo(100);
    }

    @Test
    void aDelayOfZeroStaysZero() {
        assertThat(new Backoff(0, 100).delayMs(1_000)).isZero();
    }

    @Test
    void refusesNegativeDelays() {
        assertThatThrownBy(() -> new Backoff(-1, 100)).hasMessageContaining("first -1 ms");
    }
}
