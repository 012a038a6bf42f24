package dev.sluice.replica.request;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchParallelismTest {
    @ParameterizedTest(name = "{0} cores")
    @CsvSource({"1, 1, 1", "2, 2, 1", "3, 3, 2", "4, 3, 3", "64, 3, 3"})
    void aBatchLeavesOneCoreOnlyWhileSingleReadsArrive(int cores, int alone, int besideSingleReads) {
        BatchParallelism parallelism = new BatchParallelism(cores);
        assertThat(parallelism.partsAtOnce(0)).isEqualTo(alone);

        for (long nowMs = 0; nowMs < 1000; nowMs += 40) {
            parallelism.onSingleRead(nowMs);
            assertThat(parallelism.partsAtOnce(nowMs + 39)).isEqualTo(besideSingleReads);
        }

        assertThat(parallelism.partsAtOnce(1100)).isEqualTo(alone);
    }
}
