package dev.sluice.bulkload.write;

import dev.sluice.bulkload.rows.MergeCursor;
import dev.sluice.bulkload.rows.RowCursor;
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
final class RunSet implements AutoCloseable {
    private static final int ROWS_BETWEEN_STOP_CHECKS = 1024;

    private final Path directory;
    private final int partitionCount;
    private final int bufferBytes;
    private final List<SortedRun> runs = new ArrayList<>();
    private int filesMade;
    private long duplicates;

    RunSet(Path directory, int partitionCount, int bufferBytes) {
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

    /** Writes the rows of a buffer, whose partitions are sorted, as the newest run. */
    void add(SortBuffer buffer, StopSignal stop) throws IOException, StoppedException {
        try (SortedRun.Writer writer = newRun(0)) {
            for (int partition = 0; partition < partitionCount; partition++) {
                stop.throwIfStopped();
                buffer.writeTo(writer, partition);
                writer.endPartition();
            }
            runs.add(writer.finish());
        }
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

    /** A cursor over the rows of a partition in all runs. */
    MergeCursor cursor(int partitionIndex) throws IOException {
        List<RowCursor> cursors = new ArrayList<>();
        for (SortedRun run : runs) {
            cursors.add(run.cursor(partitionIndex, bufferBytes));
        }
        return new MergeCursor(cursors);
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
        List<SortedRun> merged = runs.subList(from, runs.size());
        List<Source> sources = new ArrayList<>();
        for (SortedRun run : merged) {
            sources.add(partition -> run.cursor(partition, bufferBytes));
        }
        SortedRun result = write(sources, level, stop);
        for (SortedRun run : merged) {
            run.close();
        }
        merged.clear();
        runs.add(result);
    }

    private SortedRun write(List<Source> sources, int level, StopSignal stop) throws IOException, StoppedException {
        try (SortedRun.Writer writer = newRun(level)) {
            long rows = 0;
            for (int partition = 0; partition < partitionCount; partition++) {
                List<RowCursor> cursors = new ArrayList<>();
                for (Source source : sources) {
                    cursors.add(source.cursor(partition));
                }
                MergeCursor cursor = new MergeCursor(cursors);
                while (cursor.next()) {
                    writer.add(cursor.key(), cursor.value());
                    if (++rows % ROWS_BETWEEN_STOP_CHECKS == 0) {
                        stop.throwIfStopped();
                    }
                }
                duplicates += cursor.duplicates();
                writer.endPartition();
            }
            return writer.finish();
        }
    }

    private SortedRun.Writer newRun(int level) throws IOException {
        return new SortedRun.Writer(directory.resolve("run-" + filesMade++), level, partitionCount, bufferBytes);
    }

    private interface Source {
        RowCursor cursor(int partitionIndex) throws IOException;
    }
}
