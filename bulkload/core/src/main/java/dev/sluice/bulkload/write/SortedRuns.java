package dev.sluice.bulkload.write;

import dev.sluice.bulkload.rows.MergeCursor;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The sorted runs of a build, in input order. To keep few enough for a single merge, runs of one level are merged into a run of the next
 * level as soon as there are too many. Each row is thus copied only a few times.
 */
final class SortedRuns implements AutoCloseable {
    private final Path directory;
    private final int partitionCount;
    private final int bufferBytes;
    private final List<SortedRun> runs = new ArrayList<>();
    private int filesMade;
    private long duplicates;

    SortedRuns(Path directory, int partitionCount, int bufferBytes) {
        this.directory = directory;
        this.partitionCount = partitionCount;
        this.bufferBytes = bufferBytes;
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    /** The number of duplicates dropped by merges. */
    long duplicates() {
        return duplicates;
    }

    /** Adds an empty run as the newest. The caller writes its partitions. */
    SortedRun begin() throws IOException {
        runs.add(newRun(0));
        return runs.get(runs.size() - 1);
    }

    /** Whether {@link #mergeLevels}, which needs memory, has work to do. */
    boolean hasManyOfOneLevel(int runsMax) {
        return newestOfOneLevel() >= runsMax;
    }

    /** Merges the newest runs while at least {@code runsMax} of them have the same level. */
    void mergeLevels(int runsMax, StopSignal stop) throws IOException, StoppedException {
        while (hasManyOfOneLevel(runsMax)) {
            merge(runs.size() - newestOfOneLevel(), runs.get(runs.size() - 1).level() + 1, stop);
        }
    }

    /** Merges runs until at most {@code runsMax} remain. */
    void mergeTo(int runsMax, StopSignal stop) throws IOException, StoppedException {
        while (runs.size() > runsMax) {
            // Merge the newest runs, which are the smallest: as few as needed, and no more than can be open at once.
            int merged = Math.min(runsMax, runs.size() - runsMax + 1);
            int from = runs.size() - merged;
            merge(from, runs.get(from).level() + 1, stop);
        }
    }

    /** A cursor over the rows of a partition in all runs, which copies each row. */
    MergeCursor cursor(int partitionIndex) throws IOException {
        return new MergeCursor(cursors(runs, partitionIndex));
    }

    /** A cursor over the rows of a partition in all runs. */
    RowSlices slices(int partitionIndex) throws IOException {
        return new MergedSlices(cursors(runs, partitionIndex));
    }

    @Override
    public void close() throws IOException {
        for (SortedRun run : runs) {
            run.close();
        }
        runs.clear();
    }

    private int newestOfOneLevel() {
        int count = 0;
        while (count < runs.size()
                && runs.get(runs.size() - 1 - count).level()
                        == runs.get(runs.size() - 1).level()) {
            count++;
        }
        return count;
    }

    private void merge(int from, int level, StopSignal stop) throws IOException, StoppedException {
        SortedRun result = newRun(level);
        runs.add(result);
        List<SortedRun> merged = runs.subList(from, runs.size() - 1);
        for (int partition = 0; partition < partitionCount; partition++) {
            long bytes = 0;
            for (SortedRun run : merged) {
                bytes += run.bytes(partition);
            }
            RowSlices rows = new MergedSlices(cursors(merged, partition));
            result.write(partition, rows, bytes, stop);
            duplicates += rows.duplicates();
        }
        for (SortedRun run : merged) {
            run.close();
        }
        merged.clear();
    }

    private static List<RowSlices> cursors(List<SortedRun> sources, int partitionIndex) {
        List<RowSlices> cursors = new ArrayList<>();
        for (SortedRun run : sources) {
            cursors.add(run.cursor(partitionIndex));
        }
        return cursors;
    }

    private SortedRun newRun(int level) throws IOException {
        return new SortedRun(directory.resolve("run-" + filesMade++), level, partitionCount, bufferBytes);
    }
}
