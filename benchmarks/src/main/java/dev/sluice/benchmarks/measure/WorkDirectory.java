package dev.sluice.benchmarks.measure;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.shell.fileset.StopOnExit;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs a benchmark in a temporary directory, which is removed at the end, also after Ctrl-C. */
public final class WorkDirectory {
    private WorkDirectory() {}

    /** A benchmark that returns its exit code. */
    public interface Work<E extends Exception> {
        int run(Path directory) throws E, IOException, StoppedException;
    }

    /** Returns the exit code of the work. If it is stopped, prints that to {@code messages} and returns 1. */
    public static <E extends Exception> int run(Path parent, StopSignal stop, PrintWriter messages, Work<E> work)
            throws E, IOException {
        Files.createDirectories(parent);
        Path directory = Files.createTempDirectory(parent.toAbsolutePath(), "sluice-benchmark-");
        try (StopOnExit ignored = new StopOnExit(stop)) {
            try {
                return work.run(directory);
            } finally {
                new LocalFileSystem().deleteTree(directory);
            }
        } catch (StoppedException e) {
            Output.line(messages, "stopped; removed the temporary files in %s", parent);
            return 1;
        }
    }
}
