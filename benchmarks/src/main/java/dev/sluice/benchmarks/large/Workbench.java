package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.build.DuckDb;
import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The directory, the programs and the output of one part of the benchmark.
 *
 * @param launcher the command that starts the tools
 * @param niceness of the tools
 */
record Workbench(
        Path directory, List<String> launcher, int niceness, StopSignal stop, PrintWriter out, PrintWriter messages) {
    private static final String CLUSTER = "onebox";

    /** The directory of the set that {@link #build} writes below a root. */
    static Path setIn(Path root) {
        return root.resolve(CLUSTER).resolve(Entities.APP);
    }

    Workbench withLauncher(List<String> other) {
        return new Workbench(directory, other, niceness, stop, out, messages);
    }

    DuckDb duckDb() {
        return DuckDb.installed(directory.resolve("duckdb.log"), stop);
    }

    /** Writes the table as Parquet, in place of the previous one. */
    Path export(RealisticTable data) throws IOException, StoppedException {
        progress("writing %,d entities as Parquet", data.count());
        return data.write(duckDb(), directory.resolve("table.parquet"));
    }

    /** Reads the column {@code id} of an export. */
    List<String> idsOf(Path export) throws IOException, StoppedException {
        Path ids = directory.resolve("ids.csv");
        duckDb().run(
                        Output.text(
                                "COPY (SELECT id FROM %s) TO %s (HEADER false)",
                                DuckDb.literal(export), DuckDb.literal(ids)),
                        ids.toString());
        return Files.readAllLines(ids);
    }

    /** Builds a set of the export, and returns the process. */
    MeasuredProcess build(Path export, Path root, int partitions, String... options)
            throws IOException, StoppedException {
        progress("building a set of %d partitions", partitions);
        return sluice(
                List.of(
                        "fileset",
                        "build",
                        export.toString(),
                        "--hash-key=id",
                        "--fields=*",
                        "--root=" + root,
                        "--cluster=" + CLUSTER,
                        "--app=" + Entities.APP,
                        "--partitions=" + partitions),
                options);
    }

    MeasuredProcess sluice(List<String> arguments, String... more) throws IOException, StoppedException {
        return run(Stream.of(launcher, arguments, List.of(more))
                .flatMap(List::stream)
                .toList());
    }

    /** Drops the files below a directory from the page cache. */
    void evict(Path files) throws IOException, StoppedException {
        run(List.of("vmtouch", "-qe", files.toString()));
    }

    /** Reads the files below a directory into the page cache. */
    void cache(Path files) throws IOException, StoppedException {
        run(List.of("vmtouch", "-qt", files.toString()));
    }

    MeasuredProcess run(List<String> command) throws IOException, StoppedException {
        return MeasuredProcess.run(
                Stream.concat(Stream.of("nice", "-n", Integer.toString(niceness)), command.stream())
                        .toList(),
                directory,
                directory.resolve("command.log"),
                stop);
    }

    String lastOutput() throws IOException {
        return Files.readString(directory.resolve("command.log"));
    }

    void progress(String format, Object... arguments) {
        Output.line(messages, format, arguments);
    }

    void report(double figure, String format, Object... arguments) {
        Output.line(out, "%s: %.2f", Output.text(format, arguments), figure);
    }
}
