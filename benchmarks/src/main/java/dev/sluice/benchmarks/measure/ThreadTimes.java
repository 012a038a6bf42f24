package dev.sluice.benchmarks.measure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Samples the CPU time of each thread of a Java process, to find the share that more CPUs would not shorten. Linux only. */
public final class ThreadTimes {
    /** The name of the main thread, and of every new thread until it sets its own. */
    public static final String MAIN = "java";

    private static final int POOL_THREADS_MIN = 3;
    private static final double TICKS_PER_SECOND = 100;

    /** The index of utime among the fields after the thread name. */
    private static final int USER = 11;

    private static final int SYSTEM = 12;

    private final Map<String, Sample> latest = new HashMap<>();

    private record Sample(String pool, long ticks) {}

    /** Records the threads that are alive. A thread that has ended keeps its last sample. */
    public void sample(long pid) {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "task"))) {
            for (Path thread : threads) {
                add(Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1));
            }
        } catch (IOException | DirectoryIteratorException e) {
            // A thread or the process has just ended. The next sample covers the remaining threads.
        }
    }

    /** Records a line of {@code /proc/<pid>/task/<tid>/stat}. */
    void add(String stat) {
        int nameStart = stat.indexOf('(');
        int nameEnd = stat.lastIndexOf(')');
        String[] fields = stat.substring(nameEnd + 2).split(" ", -1);
        latest.put(
                stat.substring(0, nameStart),
                new Sample(
                        stat.substring(nameStart + 1, nameEnd).replaceAll("[0-9]", ""),
                        Long.parseLong(fields[USER]) + Long.parseLong(fields[SYSTEM])));
    }

    /** Returns the CPU time that the threads have used since an earlier result; that of a new instance gives a copy. */
    public ThreadTimes since(ThreadTimes earlier) {
        ThreadTimes used = new ThreadTimes();
        latest.forEach((id, now) -> used.latest.put(
                id, new Sample(now.pool, now.ticks - earlier.latest.getOrDefault(id, new Sample("", 0)).ticks)));
        return used;
    }

    /** The ids of the threads whose names start with the prefix. */
    public Stream<String> ids(String prefix) {
        return latest.entrySet().stream()
                .filter(thread -> thread.getValue().pool().startsWith(prefix))
                .map(thread -> thread.getKey().strip());
    }

    /** The CPU seconds of the threads whose names start with any of the prefixes. */
    public DoubleSummaryStatistics seconds(String... prefixes) {
        return latest.values().stream()
                .filter(thread -> Stream.of(prefixes).anyMatch(thread.pool()::startsWith))
                .mapToDouble(thread -> thread.ticks() / TICKS_PER_SECOND)
                .summaryStatistics();
    }

    /**
     * The share of the CPU time that was spent outside thread pools, such as by the main thread and a serial garbage collector. The JIT
     * compiler counts as a pool. The process must have been given more than two threads per pool.
     */
    public double serialShare() {
        Map<String, List<Sample>> pools = latest.values().stream().collect(Collectors.groupingBy(Sample::pool));
        long all = 0;
        long serial = 0;
        for (Map.Entry<String, List<Sample>> pool : pools.entrySet()) {
            long ticks = pool.getValue().stream().mapToLong(Sample::ticks).sum();
            all += ticks;
            boolean isPool =
                    pool.getValue().size() >= POOL_THREADS_MIN || pool.getKey().startsWith("C Compiler");
            if (!isPool || pool.getKey().equals(MAIN)) {
                serial += ticks;
            }
        }
        return (double) serial / Math.max(1, all);
    }
}
