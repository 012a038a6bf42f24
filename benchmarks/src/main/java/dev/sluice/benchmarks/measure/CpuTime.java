package dev.sluice.benchmarks.measure;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Reads the CPU time of this process, its children and the machine, to separate a benchmark's cost from other load. */
public final class CpuTime {
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private static final Path STAT = Path.of("/proc/stat");
    /** The tick length in /proc, which is 10 ms on every Linux platform that Java supports. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final int FIRST_TICKS = 1;
    private static final int IDLE = 4;
    private static final int IO_WAIT = 5;
    private static final int GUEST = 9;

    private static final Path OWN_STAT = Path.of("/proc/self/stat");
    /** The index of cutime among the fields after the process name. */
    private static final int CHILDREN_USER = 13;

    private static final int CHILDREN_SYSTEM = 14;

    private CpuTime() {}

    /** Returns the CPU time used by all threads of this process. */
    public static long nanos() {
        return SYSTEM.getProcessCpuTime();
    }

    /** Returns the CPU time used by the calling thread. */
    public static long ofThisThreadNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    /** Returns the machine's total busy CPU time including steal time, or this process's if that is unavailable. */
    public static long machineNanos() {
        if (!Files.exists(STAT)) {
            return nanos();
        }
        try {
            return busyTicks(Files.readAllLines(STAT).get(0)) * TICK_NANOS;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the CPU time of all terminated child processes (Linux only). */
    static long endedChildrenNanos() throws IOException {
        return childrenTicks(Files.readString(OWN_STAT)) * TICK_NANOS;
    }

    /** Returns cutime plus cstime from a {@code /proc/self/stat} line. The process name may contain any character. */
    static long childrenTicks(String line) {
        List<String> words =
                List.of(line.substring(line.lastIndexOf(')') + 1).strip().split(" ", -1));
        return Long.parseLong(words.get(CHILDREN_USER)) + Long.parseLong(words.get(CHILDREN_SYSTEM));
    }

    /** Sums the busy ticks of a line such as {@code cpu  user nice system idle iowait irq softirq steal guest guest_nice}. */
    static long busyTicks(String line) {
        List<String> words = List.of(line.trim().split(" +", -1));
        long busy = 0;
        // Guest time is already included in user time.
        for (int i = FIRST_TICKS; i < Math.min(words.size(), GUEST); i++) {
            busy += i == IDLE || i == IO_WAIT ? 0 : Long.parseLong(words.get(i));
        }
        return busy;
    }
}
