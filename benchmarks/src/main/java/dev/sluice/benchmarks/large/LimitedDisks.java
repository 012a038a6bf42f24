package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * File systems of exact sizes in memory, and their peak use. Unlike a sum of file sizes, that use includes deleted files that are still
 * open. Needs root.
 */
final class LimitedDisks implements AutoCloseable {
    private static final long INTERVAL_MS = 10;

    private final Workbench bench;
    private final Map<Path, Long> peaks = new ConcurrentHashMap<>();
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();

    LimitedDisks(Workbench bench) {
        this.bench = bench;
        var _ = sampler.scheduleWithFixedDelay(
                () -> peaks.replaceAll((disk, peak) -> Math.max(peak, usedBytes(disk))),
                0,
                INTERVAL_MS,
                TimeUnit.MILLISECONDS);
    }

    Path mount(Path directory, long bytes) throws IOException, StoppedException {
        Files.createDirectories(directory);
        run("mount", "-t", "tmpfs", "-o", "size=" + bytes, "sluice-benchmark", directory.toString());
        peaks.put(directory, 0L);
        return directory;
    }

    long peakBytes(Path disk) {
        return Objects.requireNonNull(peaks.get(disk));
    }

    @Override
    public void close() throws IOException, StoppedException {
        sampler.shutdownNow();
        for (Path disk : peaks.keySet()) {
            run("umount", "--lazy", disk.toString());
        }
    }

    private static long usedBytes(Path disk) {
        return disk.toFile().getTotalSpace() - disk.toFile().getFreeSpace();
    }

    /** Ignores Ctrl-C, which would leave a file system mounted. */
    private void run(String... command) throws IOException, StoppedException {
        MeasuredProcess.run(
                List.of(command), bench.directory(), bench.directory().resolve("mount.log"), new StopSignal());
    }
}
