package dev.sluice.replica.throttle;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The CPUs of this machine or container. Only Linux reports how long a thread waits for them. */
public final class SystemProcessors implements Processors {
    private static final Logger LOG = LoggerFactory.getLogger(SystemProcessors.class);

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final int count = Runtime.getRuntime().availableProcessors();
    /** Each file has a thread's nanoseconds on a CPU, its nanoseconds in a run queue, and the number of its time slices. */
    private final List<Path> statistics = new CopyOnWriteArrayList<>();

    private long seenWaitNanos;
    private long seenSlices;

    public SystemProcessors(Iterable<? extends Executor> networkThreads) {
        networkThreads.forEach(thread -> thread.execute(this::watchThisThread));
    }

    private void watchThisThread() {
        try {
            statistics.add(Path.of("/proc/thread-self/schedstat").toRealPath());
        } catch (IOException e) {
            LOG.info(
                    "The CPU budget follows only the read latency, because this system has no scheduler statistics: {}",
                    e.toString());
        }
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public long threadCpuNanos() {
        return threads.getCurrentThreadCpuTime();
    }

    @Override
    public synchronized long networkWaitMicros() {
        long waitNanos = -seenWaitNanos;
        long slices = -seenSlices;
        try {
            for (Path file : statistics) {
                String[] fields = Files.readString(file).strip().split(" ", -1);
                waitNanos += Long.parseLong(fields[1]);
                slices += Long.parseLong(fields[2]);
            }
        } catch (IOException e) {
            LOG.debug("Cannot read the scheduler statistics", e);
            return 0;
        }
        seenWaitNanos += waitNanos;
        seenSlices += slices;
        return waitNanos / Math.max(1, slices) / 1000;
    }
}
