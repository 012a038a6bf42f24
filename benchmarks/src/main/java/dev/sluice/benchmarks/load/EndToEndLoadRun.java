package dev.sluice.benchmarks.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.measure.CpuTime;
import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.benchmarks.measure.WarmMemory;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.LoadSource;
import dev.sluice.client.Table;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.demo.ReplicaDigests;
import dev.sluice.dist.onebox.OneboxLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** One end-to-end round from input file to readable rows: build, load and first reads, plus a file copy baseline. */
final class EndToEndLoadRun {
    private static final String APP = "visible";
    private static final String CLUSTER = "benchmark";
    private static final long DOWNLOAD_POLL_MS = 50;
    private static final int FIRST_READS = 16;
    private static final int ROWS_READ_BACK_MAX = 2_000;
    /** Estimated memory that a build touches beyond the input size, including page cache for its files. */
    private static final long MEMORY_OF_BUILD_BYTES = 512L << 20;

    private final Path directory;
    private final Path launcher;
    private final int partitions;
    private final StopSignal stop;

    /**
     * The cost of each phase of a round.
     *
     * @param copies copying the set's files once per replica, concurrently and with fsync
     * @param build the build, including process startup
     * @param load from the start request to SUCCEED
     * @param reads reading a few rows from across the input, immediately after the load
     */
    record Round(Cost copies, Cost build, Cost load, Cost reads) {
        double seconds() {
            return build.seconds() + load.seconds() + reads.seconds();
        }

        double cpuSeconds() {
            return build.cpuSeconds() + load.cpuSeconds() + reads.cpuSeconds();
        }
    }

    /** @param launcher {@code bin/sluice} */
    EndToEndLoadRun(Path directory, Path launcher, int partitions, StopSignal stop) {
        this.directory = directory;
        this.launcher = launcher;
        this.partitions = partitions;
        this.stop = stop;
    }

    /** Throws {@link IllegalStateException} if a replica lacks a row, or has a wrong one. */
    Round run(TsvInput input) throws IOException, StoppedException {
        Path root = Files.createDirectories(directory.resolve("sets"));
        try {
            Cost build = build(input, root);
            List<Path> files = files(root);
            Cost copies = copy(input, files);
            try (Cluster cluster = Cluster.start(directory.resolve("cluster"), Map.of())) {
                int appId = cluster.createApp(APP, partitions);
                Cost[] found = load(input, root, cluster);
                requireAllRows(input, cluster, appId);
                return new Round(copies, build, found[0], found[1]);
            }
        } finally {
            new LocalFileSystem().deleteTree(root);
        }
    }

    private Cost build(TsvInput input, Path root) throws IOException, StoppedException {
        List<String> command = List.of(
                launcher.toString(),
                "fileset",
                "build",
                input.file().toString(),
                "--no-header",
                "--root=" + root,
                "--cluster=" + CLUSTER,
                "--app=" + APP,
                "--partitions=" + partitions);
        try (WarmMemory memory = memory(input.bytes() + MEMORY_OF_BUILD_BYTES)) {
            memory.start();
            MeasuredProcess process = MeasuredProcess.run(command, directory, directory.resolve("build.log"), stop);
            return new Cost(process.seconds(), process.cpuSeconds());
        }
    }

    private Cost copy(TsvInput input, List<Path> files) throws IOException, StoppedException {
        try (WarmMemory memory = memory(Cluster.REPLICAS * input.bytes())) {
            memory.start();
            long cpu = CpuTime.nanos();
            long nanos =
                    new FileCopyBaseline(files, Cluster.REPLICAS, stop).run(directory.resolve("copies"), bytes -> {});
            return cost(nanos, CpuTime.nanos() - cpu - memory.cpuNanos());
        }
    }

    /** Returns the cost of the load and the cost of the first reads. */
    private Cost[] load(TsvInput input, Path root, Cluster cluster) throws IOException, StoppedException {
        List<TsvInput.Row> first = input.sample(FIRST_READS);
        Cost[] costs = new Cost[2];
        try (WarmMemory memory = memory(Cluster.REPLICAS * input.bytes())) {
            memory.start();
            long cpu = CpuTime.nanos();
            long start = System.nanoTime();
            TimedLoad.run(
                    "Loading",
                    cluster.admin(),
                    LoadSource.merge(APP, CLUSTER, OneboxLayout.PROVIDER, root.toString()),
                    Cluster.REPLICAS * input.bytes(),
                    DOWNLOAD_POLL_MS,
                    stop,
                    () -> {
                        long loaded = System.nanoTime();
                        long cpuLoaded = CpuTime.nanos();
                        costs[0] = cost(loaded - start, cpuLoaded - cpu - memory.cpuNanos());
                        requireRows(first, cluster.table(APP));
                        costs[1] = cost(System.nanoTime() - loaded, CpuTime.nanos() - cpuLoaded);
                    });
        }
        return costs;
    }

    private void requireAllRows(TsvInput input, Cluster cluster, int appId) throws IOException {
        ReplicaDigests digests = ReplicaDigests.of(cluster.admin(), cluster.replicaServers(), appId, partitions);
        List<String> faults = digests.faults(Cluster.REPLICAS);
        if (!faults.isEmpty() || digests.rows() != input.rows()) {
            throw new IllegalStateException(
                    "replicas hold " + digests.rows() + " rows, expected " + input.rows() + "; " + faults);
        }
        requireRows(input.sample((int) Math.min(ROWS_READ_BACK_MAX, input.rows())), cluster.table(APP));
    }

    private static void requireRows(List<TsvInput.Row> rows, Table table) {
        List<CompletableFuture<Boolean>> found = rows.stream()
                .map(row -> table.get(
                                row.hashKey().getBytes(US_ASCII), row.sortKey().getBytes(US_ASCII))
                        .thenApply(value -> value.isPresent() && new String(value.get(), US_ASCII).equals(row.value()))
                        .toCompletableFuture())
                .toList();
        long wrong = found.stream().filter(isRight -> !isRight.join()).count();
        if (wrong > 0) {
            throw new IllegalStateException(wrong + " of " + rows.size() + " rows that were read are wrong");
        }
    }

    private WarmMemory memory(long bytes) throws IOException {
        return new WarmMemory(directory.resolve("memory"), bytes);
    }

    private static Cost cost(long nanos, long cpuNanos) {
        return new Cost(nanos / 1e9, cpuNanos / 1e9);
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(path -> path.toString().endsWith(".sst")).sorted().toList();
        }
    }
}
