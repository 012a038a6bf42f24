package dev.sluice.replica.engine.filter;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DeadRangesTest {
    private final DeadRanges ranges = new DeadRanges(10_000);

    @Test
    void aWriteInProgressIsCutOutOfANewRange() {
        ranges.add(reader(1), key(90), key(99), 0);
        ranges.onRow(key(5));
        ranges.add(reader(1), key(0), key(9), 0);

        assertThat(jump(2, 0)).isEqualTo(key(5));
        assertThat(jump(2, 6)).isEqualTo(key(9));
    }

    @Test
    void aSnapshotFromBeforeTheEndOfAnIngestAddsNothing() {
        ranges.add(reader(1), key(0), key(9), 0);
        ranges.onFiles();
        DeadRanges.Reader early = reader(1);
        ranges.onAllVisible();
        ranges.add(early, key(0), key(9), 0);

        assertThat(jump(2, 0)).isEqualTo(key(0));
    }

    @Test
    void aGrowingRangeFitsAndStaysUsefulToRunningReads() {
        for (int i = 1; i <= 1_000; i++) {
            ranges.add(reader(i * 200L), key(0), key(i), 0);
        }

        assertThat(jump(995 * 200, 0)).isEqualTo(key(995));
    }

    @Test
    void aRunThatRandomWritesHaveSplitIsJoinedInsteadOfForgotten() {
        ranges.add(reader(1), key(0), key(1_000), 0);
        for (int sequence = 2; sequence < 500; sequence++) {
            byte[] written = key(sequence * 617 % 1_000);
            ranges.onRow(written);
            ranges.onAllVisible();
            // The row has been deleted again, and a read has passed it.
            ranges.add(reader(sequence), written, Arrays.copyOf(written, written.length + 1), 0);

            assertThat(jump(sequence, 0)).isEqualTo(key(1_000));
            assertThat(DeadRanges.precedes(written, jump(sequence - 1, 0)))
                    .as("hidden from an older snapshot")
                    .isFalse();
        }
    }

    @Test
    void memoryIsBounded() {
        for (int i = 0; i < 2_000; i += 2) {
            ranges.add(reader(1), key(i), key(i + 1), 0);
        }

        assertThat(IntStream.range(0, 2_000)
                        .filter(i -> !Arrays.equals(jump(1, i), key(i)))
                        .count())
                .isBetween(40L, 80L);
    }

    private byte[] jump(long sequence, int from) {
        return ranges.findUnknown(reader(sequence), key(from), key(Integer.MAX_VALUE))
                .start();
    }

    private DeadRanges.Reader reader(long sequence) {
        return new DeadRanges.Reader(ranges.visibleArrivals(), sequence, 0);
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
