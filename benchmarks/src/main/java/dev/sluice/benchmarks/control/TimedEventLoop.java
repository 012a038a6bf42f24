package dev.sluice.benchmarks.control;

import dev.sluice.benchmarks.measure.CpuTime;
import dev.sluice.common.time.EventLoop;
import java.util.concurrent.Executor;

/** An event loop decorator that measures the CPU time spent in its own tasks, excluding the rest of the simulation. */
final class TimedEventLoop implements EventLoop, Executor {
    private final EventLoop time;
    private long nanos;

    TimedEventLoop(EventLoop time) {
        this.time = time;
    }

    /** Returns the total run time of this loop's tasks. */
    long nanos() {
        return nanos;
    }

    @Override
    public void execute(Runnable task) {
        time.execute(() -> run(task));
    }

    @Override
    public Timer schedule(long delayMs, Runnable task) {
        return time.schedule(delayMs, () -> run(task));
    }

    private void run(Runnable task) {
        long began = CpuTime.ofThisThreadNanos();
        try {
            task.run();
        } finally {
            nanos += CpuTime.ofThisThreadNanos() - began;
        }
    }

    @Override
    public boolean inLoop() {
        return time.inLoop();
    }

    @Override
    public long nowMs() {
        return time.nowMs();
    }

    @Override
    public long wallMs() {
        return time.wallMs();
    }
}
