package dev.sluice.benchmarks.data;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Generates a workload's random operations and submits them to a backend. Not thread-safe; each thread has its own. */
final class OperationGenerator {
    private static final int SCAN_ROWS_MAX = 100;

    private final Workload workload;
    private final KeyDistribution.Chooser chooser;
    private final DataSet data;
    private final BenchmarkBackend contestant;
    private final SplittableRandom random;
    private final AtomicLong rowCount;

    /** @param rowCount the backend's row count, which inserts increase */
    OperationGenerator(
            Workload workload,
            KeyDistribution.Chooser chooser,
            DataSet data,
            BenchmarkBackend contestant,
            SplittableRandom random,
            AtomicLong rowCount) {
        this.workload = workload;
        this.chooser = chooser;
        this.data = data;
        this.contestant = contestant;
        this.random = random;
        this.rowCount = rowCount;
    }

    void begin(BenchmarkBackend.Done done) {
        Workload.Kind kind = workload.next(random);
        switch (kind) {
            case READ -> contestant.read(chosen(), done);
            case UPDATE -> {
                long row = chosen();
                contestant.write(row, data.value(row, random.nextLong()), done);
            }
            case SCAN -> contestant.scan(chosen(), 1 + random.nextInt(SCAN_ROWS_MAX), done);
            case INSERT -> {
                long row = rowCount.get();
                contestant.write(row, data.value(row, random.nextLong()), ok -> {
                    rowCount.compareAndSet(row, row + 1);
                    done.done(ok);
                });
            }
        }
    }

    private long chosen() {
        return chooser.next(random, rowCount.get());
    }
}
