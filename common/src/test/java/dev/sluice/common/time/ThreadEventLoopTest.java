package dev.sluice.common.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ThreadEventLoopTest {
    @Test
    void timeoutsThatAreCancelledDoNotWakeTheThread() {
        try (ThreadEventLoop loop = new ThreadEventLoop("cancelled-timeouts")) {
            Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, loop::execute)
                    .join();

            for (int i = 0; i < 20_000; i++) {
                EventLoop.Timer timeout = loop.schedule(3_600_000, () -> {});
                do {
                    Thread.onSpinWait();
                } while (thread.getState() != Thread.State.TIMED_WAITING);
                timeout.cancel();
            }

            assertThat(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                    .filteredOn(each -> each.getThreadName().equals(thread.getName()))
                    .singleElement()
                    .satisfies(each -> assertThat(each.getWaitedCount()).isLessThan(10));
        }
    }

    @Test
    void aCancelledFirstTimerNeitherRunsNorHoldsUpTheNext() {
        CompletableFuture<String> first = new CompletableFuture<>();
        try (ThreadEventLoop loop = new ThreadEventLoop("cancelling")) {
            loop.execute(() -> {
                loop.schedule(1, () -> first.complete("cancelled")).cancel();
                loop.schedule(2, () -> first.complete("next"));
            });

            assertThat(first).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("next");
        }
    }
}
