package dev.sluice.benchmarks.load;

import dev.sluice.shell.display.DisplayFormats;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * What one day of {@link MonthBenchmark} measured.
 *
 * @param number from 1
 * @param disk peak of the whole cluster
 * @param openFiles peak of the process, sockets included
 * @param liveHeapBytes of the process, after a full collection at the end of the day
 */
record MonthDay(int number, double seconds, Disk disk, long openFiles, long liveHeapBytes, Map<LoadMode, App> apps) {
    /** Disk usage. In a peak value, the two fields may come from different samples. */
    record Disk(long bytes, long sstFiles) {
        static final Disk NONE = new Disk(0, 0);

        Disk max(DiskUse use) {
            return new Disk(Math.max(bytes, use.bytes()), Math.max(sstFiles, use.sstFiles()));
        }
    }

    /**
     * One app's measurements for the day.
     *
     * @param disk the peak over all its replicas combined
     * @param failedOperations client operations that were rejected or failed
     */
    record App(Disk disk, double loadSeconds, double readP99Ms, long failedOperations, long wrongReads) {}

    App app(LoadMode mode) {
        return Objects.requireNonNull(apps.get(mode), mode.name());
    }

    String describe() {
        String byMode = MonthRun.MODES.stream()
                .map(mode -> MonthRun.appName(mode) + " " + DisplayFormats.bytes(app(mode).disk.bytes) + " in "
                        + app(mode).disk.sstFiles + " SST")
                .collect(Collectors.joining(", "));
        return String.format(
                Locale.ROOT,
                "day %2d, %.1f s: heap %s, %d open files; %s",
                number,
                seconds,
                DisplayFormats.bytes(liveHeapBytes),
                openFiles,
                byMode);
    }
}
