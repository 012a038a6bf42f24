package dev.sluice.benchmarks.build;

import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * DuckDB, in a Python process of its own for each statement. It writes the inputs of the comparison, and is its baseline.
 *
 * @param log receives the output of the latest process
 */
public record DuckDb(String python, Path log, StopSignal stop) {
    static final String PYTHON_VARIABLE = "DUCKDB_PYTHON";

    /** Runs a statement, prints the first value of its result, and fsyncs the files that follow it. */
    private static final String PROGRAM = """
            import os, sys, duckdb
            connection = duckdb.connect()
            connection.execute("SET enable_progress_bar = false")
            print(connection.execute(sys.argv[1]).fetchone()[0])
            for name in sys.argv[2:]:
                with open(name, "rb") as file:
                    os.fsync(file.fileno())
            """;

    /** Rows of about 110 bytes: scattered hash keys, a few of which repeat, and small JSON documents as values. */
    private static final String TABLE = """
            SELECT concat('user:', hash(n) %% 100000000000) AS hash_key, concat('f', n %% 7) AS sort_key,
              CAST(json_object(
                'city', concat('town ', hash(n + 1) %% 5000),
                'score', (hash(n + 2) %% 100000) / 1000,
                'token', md5(CAST(n AS VARCHAR)),
                'tags', [n %% 13, n %% 101]) AS VARCHAR) AS value
            FROM range(%s) AS numbers(n)""";

    /** Uses the Python that the environment names. */
    public static DuckDb installed(Path log, StopSignal stop) {
        return new DuckDb(Objects.requireNonNullElse(System.getenv(PYTHON_VARIABLE), "python3"), log, stop);
    }

    /** Also shows that DuckDB is installed. */
    String version() throws IOException, StoppedException {
        return query("SELECT version()");
    }

    /** Writes the table to a file in the directory, with fsync. */
    Path write(InputFormat format, long rows, Path directory) throws IOException, StoppedException {
        Path file = directory.resolve("rows." + format.extension());
        run(
                "COPY (" + String.format(Locale.ROOT, TABLE, rows) + ") TO " + literal(file) + " "
                        + format.writeOptions(),
                file.toString());
        return file;
    }

    long distinctKeys(long rows) throws IOException, StoppedException {
        return Long.parseLong(query("SELECT count(*) FROM (SELECT DISTINCT hash_key, sort_key FROM ("
                + String.format(Locale.ROOT, TABLE, rows) + "))"));
    }

    /** Does the work of a build: reads the input, orders it by partition and key, and writes it with zstd and fsync. */
    MeasuredProcess build(InputFormat format, Path input, int partitions, Path output)
            throws IOException, StoppedException {
        return run(
                "COPY (SELECT * FROM " + format.reader(literal(input)) + " ORDER BY hash(hash_key) % " + partitions
                        + ", hash_key, sort_key) TO " + literal(output)
                        + " (FORMAT parquet, COMPRESSION zstd, COMPRESSION_LEVEL 1)",
                output.toString());
    }

    /** Returns the first value of the result. */
    public String query(String statement) throws IOException, StoppedException {
        MeasuredProcess.run(List.of(python, "-c", PROGRAM, statement), log.resolveSibling("."), log, stop);
        List<String> lines = Files.readAllLines(log);
        return lines.get(lines.size() - 1);
    }

    /** Runs a statement that writes the output file, and fsyncs that file. */
    public MeasuredProcess run(String statement, String output) throws IOException, StoppedException {
        return MeasuredProcess.run(
                List.of(python, "-c", PROGRAM, statement, output), log.resolveSibling("."), log, stop);
    }

    public static String literal(Path path) {
        return "'" + path.toString().replace("'", "''") + "'";
    }
}
