package dev.sluice.replica.disk;

import dev.sluice.common.time.Clock;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;

/** Times the writes to one disk, from their submission to their end. Thread-safe. */
final class WriteTimes {
    private final Clock clock;
    /** In order of submission. */
    private final Set<Write> unfinished = new LinkedHashSet<>();

    private long finished;
    private long finishedNanos;

    private static final class Write {
        private final long submittedNanos;

        private Write(long submittedNanos) {
            this.submittedNanos = submittedNanos;
        }
    }

    WriteTimes(Clock clock) {
        this.clock = clock;
    }

    /** Returns an executor that times its tasks. */
    Executor on(Executor threads) {
        return task -> {
            Write write = begin();
            try {
                threads.execute(() -> {
                    try {
                        task.run();
                    } finally {
                        end(write);
                    }
                });
            } catch (RuntimeException e) {
                end(write);
                throw e;
            }
        };
    }

    private synchronized Write begin() {
        Write write = new Write(clock.nowNanos());
        unfinished.add(write);
        return write;
    }

    private synchronized void end(Write write) {
        if (unfinished.remove(write)) {
            finished++;
            finishedNanos += clock.nowNanos() - write.submittedNanos;
        }
    }

    /** The age of the oldest unfinished write; 0 if there is none. */
    synchronized long waitMs() {
        return unfinished.isEmpty()
                ? 0
                : (clock.nowNanos() - unfinished.iterator().next().submittedNanos) / 1_000_000;
    }

    /** The mean duration of the writes that finished since the last call; -1 if none did. */
    synchronized long takeMeanMicros() {
        long mean = finished == 0 ? -1 : finishedNanos / finished / 1_000;
        finished = 0;
        finishedNanos = 0;
        return mean;
    }
}
