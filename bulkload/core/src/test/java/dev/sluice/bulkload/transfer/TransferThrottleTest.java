package dev.sluice.bulkload.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TransferThrottleTest {
    private final ManualClock clock = new ManualClock();

    @Test
    void withoutALimitNothingWaits() {
        TransferThrottle throttle = TransferThrottle.unlimited(clock);
        assertThat(throttle.tryAcquire(Integer.MAX_VALUE)).isZero();
        assertThat(throttle.tryAcquire(Integer.MAX_VALUE)).isZero();
    }

    @Test
    void overTimeTheRateHoldsWhateverTheSizes() {
        TransferThrottle throttle = new TransferThrottle(10_000, clock);
        long passed = 0;
        int[] sizes = {1, 700, 64 * 1024, 3_000};
        int i = 0;
        while (clock.nowMs < 100_000) {
            int size = sizes[i++ % sizes.length];
            long waitMs = throttle.tryAcquire(size);
            if (waitMs == 0) {
                passed += size;
            } else {
                i--;
                clock.nowMs += waitMs;
            }
        }
        assertThat(passed).isBetween(950_000L, 1_000_000L + 70_000);
    }

    @Test
    void idleTimeAccumulatesOnlyASmallBurst() {
        TransferThrottle throttle = new TransferThrottle(1_000, clock);
        clock.nowMs += 1_000_000;
        assertThat(throttle.tryAcquire(100)).isZero();
        assertThat(throttle.tryAcquire(1)).isPositive();
    }

    @Test
    void longIdleTimeAtAHighRateAccumulatesOnlyABurst() {
        TransferThrottle throttle = new TransferThrottle(10_000_000_000L, clock);
        clock.nowMs += TimeUnit.DAYS.toMillis(11);
        assertThat(throttle.tryAcquire(1)).isZero();
    }

    @Test
    void theHighestRateHasABurstToo() {
        TransferThrottle throttle = new TransferThrottle(Long.MAX_VALUE, clock);
        assertThat(throttle.tryAcquire(2)).isZero();
        assertThat(throttle.tryAcquire(1)).isZero();
    }

    @Test
    void aHigherRateAppliesImmediately() {
        TransferThrottle throttle = new TransferThrottle(10, clock);
        assertThat(throttle.tryAcquire(10_000)).isZero();
        assertThat(throttle.tryAcquire(1)).isGreaterThan(900_000);
        throttle.setBytesPerSecondMax(1_000_000);
        assertThat(throttle.tryAcquire(1)).isLessThanOrEqualTo(TransferThrottle.BURST_MS + 1);
        throttle.setBytesPerSecondMax(0);
        assertThat(throttle.tryAcquire(1)).isZero();
    }

    @Test
    void aRateThatChangesAllTheTimeHolds() {
        TransferThrottle throttle = new TransferThrottle(1_000_000, clock);
        long passed = 0;
        for (int ms = 0; ms < 100_000; ms += 10) {
            clock.nowMs += 10;
            throttle.setBytesPerSecondMax(1_000_000 + ms % 200);
            passed += throttle.tryAcquire(64 * 1024) == 0 ? 64 * 1024 : 0;
        }
        assertThat(passed).isBetween(95_000_000L, 101_000_000L);
        assertThat(throttle.passedBytes()).isEqualTo(passed);
    }

    /** B.6. The clock stands still, so only the signal can end the wait. */
    @Test
    void aWaiterStopsOnRequest() throws Exception {
        TransferThrottle throttle = new TransferThrottle(1, clock);
        StopSignal stop = new StopSignal();
        throttle.acquire(1_000_000, stop);
        CompletableFuture<Void> waiting = waitFor(throttle, stop);
        stop.stop();
        await().until(waiting::isDone);
        assertThatThrownBy(waiting::get)
                .isInstanceOf(ExecutionException.class)
                .hasRootCauseInstanceOf(StoppedException.class);
    }

    @Test
    void aWaiterNoticesANewRate() {
        TransferThrottle throttle = new TransferThrottle(1, clock);
        assertThat(throttle.tryAcquire(1_000_000)).isZero();
        CompletableFuture<Void> waiting = waitFor(throttle, new StopSignal());
        throttle.setBytesPerSecondMax(0);
        await().until(waiting::isDone);
        assertThat(waiting).isCompleted();
    }

    @Test
    void aNegativeRateIsRefused() {
        assertThatThrownBy(() -> new TransferThrottle(-1, clock)).hasMessageContaining("-1");
    }

    /** Returns once the waiter has asked the throttle. */
    private CompletableFuture<Void> waitFor(TransferThrottle throttle, StopSignal stop) {
        int before = clock.readings.get();
        CompletableFuture<Void> waiting = CompletableFuture.runAsync(
                () -> {
                    try {
                        throttle.acquire(1, stop);
                    } catch (StoppedException e) {
                        throw new IllegalStateException(e);
                    }
                },
                task -> new Thread(task).start());
        await().until(() -> clock.readings.get() > before);
        return waiting;
    }

    private static final class ManualClock implements Clock {
        private final AtomicInteger readings = new AtomicInteger();
        private long nowMs;

        @Override
        public long nowMs() {
            readings.incrementAndGet();
            return nowMs;
        }

        @Override
        public long wallMs() {
            return nowMs;
        }
    }
}
