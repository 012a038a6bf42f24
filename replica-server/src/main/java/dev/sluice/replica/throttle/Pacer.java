package dev.sluice.replica.throttle;

import dev.sluice.bulkload.work.PacedSignal;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Clock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/** Charges the CPU time of one task's threads to the {@link CpuBudget}. Thread-safe. */
public final class Pacer implements AutoCloseable {
    /** About the longest that a read waits for a CPU which the task occupies. */
    static final long SLICE_NANOS = 500_000;
    /** Well below the 2 s after which a relay, the most impatient observer, gives up. Later pauses pay the rest of a debt. */
    static final long PAUSE_MS_MAX = 500;

    private final LongUnaryOperator charge;
    private final LongConsumer countExempt;
    private final Processors processors;
    private final Clock clock;
    private final StopSignal stop;
    private final Map<Thread, Slice> slices = new ConcurrentHashMap<>();
    private volatile boolean isExempt;

    private record Slice(long beganAtNanos, long cpuNanosBefore) {}

    /**
     * @param charge takes CPU nanoseconds, and returns the milliseconds to wait
     * @param countExempt takes them instead once the task is exempt
     */
    Pacer(LongUnaryOperator charge, LongConsumer countExempt, Processors processors, Clock clock, StopSignal stop) {
        this.charge = charge;
        this.countExempt = countExempt;
        this.processors = processors;
        this.clock = clock;
        this.stop = stop;
        pause();
    }

    /** The task's signal, which pauses wherever the task checks it. */
    public StopSignal signal() {
        return PacedSignal.of(stop, this::pause);
    }

    /** Takes the rest of the task out of the budget. */
    public void exempt() {
        isExempt = true;
    }

    public boolean isExempt() {
        return isExempt;
    }

    /** Pays and waits if the calling thread has used up its slice. A thread counts from its first call. Hold no lock. */
    public void pause() {
        Slice slice = slices.get(Thread.currentThread());
        if (slice != null && clock.nowNanos() - slice.beganAtNanos < SLICE_NANOS) {
            return;
        }
        long cpuNanos = processors.threadCpuNanos();
        long waitMs = slice == null ? 0 : pay(cpuNanos - slice.cpuNanosBefore);
        try {
            if (waitMs > 0) {
                processors.sleep(stop, Math.min(waitMs, PAUSE_MS_MAX));
            }
        } catch (StoppedException e) {
            exempt(); // the task sees the signal itself, and must not be delayed until then
        }
        slices.put(Thread.currentThread(), new Slice(clock.nowNanos(), cpuNanos));
    }

    /** Stops counting the calling thread, which moves on to other work. What it used since its last pause is not charged. */
    public void leave() {
        slices.remove(Thread.currentThread());
    }

    /** Pays for the calling thread's last slice, without waiting. Only tasks that never pause, or are very short, need this. */
    @Override
    public void close() {
        Slice slice = slices.remove(Thread.currentThread());
        if (slice != null) {
            var _ = pay(processors.threadCpuNanos() - slice.cpuNanosBefore);
        }
    }

    private long pay(long cpuNanos) {
        if (isExempt) {
            countExempt.accept(cpuNanos);
            return 0;
        }
        return charge.applyAsLong(cpuNanos);
    }
}
