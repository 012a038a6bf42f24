package dev.sluice.replica.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.EngineSnapshot;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchSchedulerTest {
    private final VirtualTime time = new VirtualTime();
    private final BatchScheduler scheduler = new BatchScheduler(time);
    private final Queue<Runnable> queued = new ArrayDeque<>();
    private final Executor pool = queued::add;
    private final List<Object> events = new ArrayList<>();
    private final Responder<?> responder = recording(Responder.class);

    @Test
    void aHungOrOverloadedDiskDelaysNoPartOnAnother() {
        submit(task -> {}, 50, 0);
        submit(
                task -> {
                    throw new RejectedExecutionException();
                },
                5,
                0);
        submit(pool, 100, 0);
        scheduler.start();

        assertThat(drain()).as("handoffs for cached parts").isEqualTo(3);
        assertThat(events).filteredOn("read"::equals).hasSize(100);
        assertThat(events).filteredOn(ErrorCode.ERR_BUSY::equals).hasSize(5);
    }

    @Test
    void otherRequestsRunBetweenSlowParts() {
        submit(pool, 100, 1);
        scheduler.start();
        pool.execute(() -> events.add("other"));
        drain();

        assertThat(events).hasSize(101).element(3).isEqualTo("other");
    }

    @Test
    void onePartFillsTheQueueOnceItWaitsForTheDisk() {
        List<byte[]> keys =
                IntStream.range(0, 200).mapToObj(i -> new byte[] {(byte) i}).toList();
        ReadAhead ahead = new ReadAhead(
                recording(EngineSnapshot.class),
                () -> keys,
                time,
                (task, copies) -> scheduler.widen(pool, task, copies));
        ahead.onRead(2, 2);
        assertThat(queued).isEmpty();

        time.advance(4);
        ahead.onRead(33, 33);
        assertThat(queued).as("one pause proves nothing").isEmpty();
        time.advance(1);
        ahead.onRead(34, 34);

        assertThat(queued).hasSize(32);
        drain();
        assertThat(events).containsExactlyInAnyOrderElementsOf(keys.subList(35, 200));
    }

    @Test
    void atThreeTimesItsCapacityAPoolStillFinishesBatchesInTime() {
        // One thread reads 8 parts of 3 ms each, and a batch arrives every 8 ms.
        long startMs = time.nowMs();
        List<Long> finishedMs = new ArrayList<>();
        for (long nextMs = startMs;
                time.nowMs() < startMs + 24_000;
                queued.remove().run()) {
            for (; nextMs <= time.nowMs(); nextMs += 8) {
                startBatch(() -> finishedMs.add(time.nowMs()));
            }
        }

        assertThat(finishedMs).hasSizeGreaterThan(900);
    }

    private void startBatch(Runnable onFinishedInTime) {
        ClientWait client = new ClientWait(1_000, () -> false, time);
        BatchScheduler batch = new BatchScheduler(time, client::leftMs);
        int[] partsRead = {0};
        Runnable read = () -> {
            if (client.tryStart()) {
                time.advance(3);
                if (++partsRead[0] == 8 && !client.isOver()) {
                    onFinishedInTime.run();
                }
            }
        };
        IntStream.range(0, 8).forEach(part -> batch.submit(pool, read, responder));
        batch.start();
    }

    private void submit(Executor disk, int parts, long msEach) {
        for (int i = 0; i < parts; i++) {
            scheduler.submit(
                    disk,
                    () -> {
                        events.add("read");
                        time.advance(msEach);
                    },
                    responder);
        }
    }

    private int drain() {
        int tasks = 0;
        for (; !queued.isEmpty(); tasks++) {
            queued.remove().run();
        }
        return tasks;
    }

    /** Records the first argument of each call as an event. */
    private <T> T recording(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> events.add(arguments[0])));
    }
}
