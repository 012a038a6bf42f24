package dev.sluice.replica;

import dev.sluice.common.time.Clock;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.disk.SlowDiskDetector;
import dev.sluice.replica.log.LogWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads for blocking disk I/O. Each data directory has its own, so a slow or hung disk delays only its own replicas. */
final class DiskThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskThreads.class);
    private static final int MAINTENANCE_THREADS = 3;
    /** More than the default limit of concurrent ingests, so that a switch of generations finds a free thread. */
    private static final int PUBLISH_THREADS = 6;

    private static final long CHECK_INTERVAL_MS = 1_000;

    private final DataDirectories disks;
    private final Map<DataDirectory, Threads> threads = new LinkedHashMap<>();

    /** The threads of one data directory. */
    private record Threads(
            LogWriter logs, BoundedThreadPool maintenance, BoundedThreadPool publishes, SlowDiskDetector slowWrites) {}

    /** Creates the threads. Their names end with {@code suffix} and the directory's tag. */
    DiskThreads(DataDirectories disks, String suffix, Clock clock) {
        this.disks = disks;
        for (DataDirectory directory : disks.usable()) {
            String name = suffix + "-" + directory.tag();
            threads.put(
                    directory,
                    new Threads(
                            new LogWriter("replica-log-" + name, clock),
                            new BoundedThreadPool(
                                    "replica-maintenance-" + name, MAINTENANCE_THREADS, Integer.MAX_VALUE),
                            new BoundedThreadPool("replica-publish-" + name, PUBLISH_THREADS, Integer.MAX_VALUE),
                            new SlowDiskDetector(directory)));
        }
    }

    /** The executor for log writes on the path's disk. */
    LogWriter logs(Path path) {
        return of(path).logs();
    }

    /** The executor for publishes on the path's disk. Writes wait for them, so they must not queue behind flushes. */
    Executor publishes(Path path) {
        return of(path).publishes();
    }
    /** The executor for all other blocking I/O on the path's disk. */
    Executor maintenance(Path path) {
        return of(path).maintenance();
    }

    private Threads of(Path path) {
        return Objects.requireNonNull(threads.get(disks.of(path)), "a usable data directory must have threads");
    }

    /** Starts a periodic check that logs slow disk writes. */
    void watch(EventLoop control) {
        control.schedule(CHECK_INTERVAL_MS, () -> {
            threads.values().forEach(each -> checkForSlowWrites(each, control.nowMs()));
            watch(control);
        });
    }

    private static void checkForSlowWrites(Threads of, long nowMs) {
        String change = of.slowWrites().check(nowMs, of.logs().waitedMs());
        if (change != null && of.slowWrites().isSlow()) {
            LOG.warn("{}", change);
        } else if (change != null) {
            LOG.info("{}", change);
        }
    }

    /** Stops the threads after their queued tasks, or after a timeout. Close the replicas first. */
    @Override
    public void close() {
        threads.values().forEach(each -> each.publishes().close());
        threads.values().forEach(each -> each.maintenance().close());
        threads.values().forEach(each -> each.logs().close());
    }
}
