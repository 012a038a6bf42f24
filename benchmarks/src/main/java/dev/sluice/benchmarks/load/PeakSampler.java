package dev.sluice.benchmarks.load;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.sluice.benchmarks.load.MonthDay.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Samples a cluster's disk use and this process' open files in the background, and keeps their peaks. */
final class PeakSampler implements AutoCloseable {
    private static final long INTERVAL_MS = 250;

    private final Cluster cluster;
    private final List<Integer> appIds;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledFuture<?> sampling;
    private final Map<Integer, Disk> apps = new HashMap<>();
    private Disk total = Disk.NONE;
    private long openFiles;

    /** @param apps by app id */
    record Peaks(Disk total, Map<Integer, Disk> apps, long openFiles) {}

    PeakSampler(Cluster cluster, Collection<Integer> appIds) {
        this.cluster = cluster;
        this.appIds = List.copyOf(appIds);
        sampling = thread.scheduleWithFixedDelay(this::sample, 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** The peaks so far, this moment included. Throws if a sample failed. */
    synchronized Peaks peaks() throws IOException {
        if (sampling.isDone()) {
            try {
                sampling.get();
            } catch (ExecutionException e) {
                throw new IOException("the disk use could not be sampled", e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while the disk use was sampled", e);
            }
        }
        sample();
        return new Peaks(total, Map.copyOf(apps), openFiles);
    }

    private synchronized void sample() {
        DiskUse use;
        try {
            use = cluster.diskUse();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        total = total.max(use);
        appIds.forEach(id -> apps.put(id, apps.getOrDefault(id, Disk.NONE).max(use.ofApp(id))));
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        openFiles = Math.max(openFiles, system.getOpenFileDescriptorCount());
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
