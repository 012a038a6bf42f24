package dev.sluice.benchmarks.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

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
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One end-to-end round from input file to readable rows: {@code sluice load} and the first reads, plus a file copy baseline. */
final class EndToEndLoadRun {
    private static final String APP = "visible";
    private static final String CLUSTER = "benchmark";
    private static final long DOWNLOAD_POLL_MS = 50;
    private static final int FIRST_READS = 16;
    private static final int ROWS_READ_BACK_MAX = 2_000;
    /** Estimated memory that a build touches beyond its rows and its files. */
    private static final long MEMORY_OF_BUILD_BYTES = 512L << 20;

    private final Path directory;
    private final Path launcher;
    private final int partitions;
    private final StopSignal stop;

    /**
     * The cost of a round.
     *
     * @param copies copying the set's files once per replica, concurrently and with fsync
     * @param phases the steps from the file to readable rows, by name and in order
     */
    record Round(Cost copies, Map<String, Cost> phases) {
        Cost total() {
            return new Cost(
                    phases.values().stream().mapToDouble(Cost::seconds).sum(),
                    phases.values().stream().mapToDouble(Cost::cpuSeconds).sum());
        }
    }

    /**
     * A build alone, its load alone, and {@code sluice load}, which does both.
     *
     * @param bytesPerSecond the download limit of each server in both loads
     */
    record Overlap(long bytesPerSecond, double buildSeconds, double loadSeconds, double bothSeconds) {
        double ratio() {
            return bothSeconds / Math.max(buildSeconds, loadSeconds);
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
            Map<String, Cost> phases = onNewCluster(input, Map.of(), cluster -> load(input, root, cluster));
            return new Round(copy(input, BuiltSet.files(root)), phases);
        } finally {
            new LocalFileSystem().deleteTree(root);
        }
    }

    /** Runs only the steps that a round times. */
    void warmUp(TsvInput input) throws IOException, StoppedException {
        Path root = Files.createDirectories(directory.resolve("sets"));
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), Map.of())) {
            cluster.createApp(APP, partitions);
            runLoadCommand(input, root, cluster);
            requireRows(input.sample(FIRST_READS), cluster.table(APP));
        } finally {
            new LocalFileSystem().deleteTree(root);
        }
    }

    /** Limits each server, which downloads the whole set, to the rate at which the set was built. */
    Overlap overlap(TsvInput input) throws IOException, StoppedException {
        Path root = Files.createDirectories(directory.resolve("sets"));
        try {
            double build = build(input, root);
            long bytes = 0;
            for (Path file : BuiltSet.files(root)) {
                bytes += Files.size(file);
            }
            long rate = Math.max(1, (long) (bytes / build));
            Map<String, String> limit = Map.of("replication.bulk_load_bytes_per_second_max", Long.toString(rate));
            double load = onNewCluster(input, limit, cluster -> loadBuilt(input, root, cluster));
            Map<String, Cost> both = onNewCluster(input, limit, cluster -> load(input, root, cluster));
            return new Overlap(
                    rate,
                    build,
                    load,
                    both.values().stream().mapToDouble(Cost::seconds).sum());
        } finally {
            new LocalFileSystem().deleteTree(root);
        }
    }

    private double build(TsvInput input, Path root) throws IOException, StoppedException {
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
        try (WarmMemory memory = memory(2 * input.bytes() + MEMORY_OF_BUILD_BYTES)) {
            memory.start();
            return MeasuredProcess.run(command, directory, directory.resolve("build.log"), stop)
                    .seconds();
        }
    }

    private double loadBuilt(TsvInput input, Path root, Cluster cluster) throws IOException, StoppedException {
        LoadSource source = new LoadSource(APP, CLUSTER, OneboxLayout.PROVIDER, root.toString(), LoadMode.MERGE);
        try (WarmMemory memory = memory(Cluster.REPLICAS * input.bytes())) {
            memory.start();
            TimedLoad load = TimedLoad.run("Loading", cluster.admin(), source, input.bytes(), DOWNLOAD_POLL_MS, stop);
            return (load.endedNanos() - load.startNanos()) / 1e9;
        }
    }

    private interface Load<T> {
        T run(Cluster cluster) throws IOException, StoppedException;
    }

    /** Creates the app before the load, and compares its rows afterwards. */
    private <T> T onNewCluster(TsvInput input, Map<String, String> settings, Load<T> load)
            throws IOException, StoppedException {
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), settings)) {
            int appId = cluster.createApp(APP, partitions);
            T result = load.run(cluster);
            requireAllRows(input, cluster, appId);
            return result;
        }
    }

    private Cost copy(TsvInput input, List<Path> files) throws IOException, StoppedException {
        try (WarmMemory memory = memory(Cluster.REPLICAS * input.bytes())) {
            files.forEach(WarmMemory::cache);
            memory.start();
            long cpu = CpuTime.nanos();
            long nanos = new FileCopyBaseline(files, Cluster.REPLICAS, stop).run(directory.resolve("copies"));
            return cost(nanos, CpuTime.nanos() - cpu - memory.cpuNanos());
        }
    }

    /** The CPU time of the load is that of the command plus that of the servers. */
    private Map<String, Cost> load(TsvInput input, Path root, Cluster cluster) throws IOException, StoppedException {
        List<TsvInput.Row> first = input.sample(FIRST_READS);
        Map<String, Cost> phases = new LinkedHashMap<>();
        try (WarmMemory memory = memory((1 + Cluster.REPLICAS) * input.bytes() + MEMORY_OF_BUILD_BYTES)) {
            WarmMemory.cache(input.file());
            memory.start();
            long cpu = CpuTime.nanos();
            MeasuredProcess process = runLoadCommand(input, root, cluster);
            long loaded = System.nanoTime();
            long cpuLoaded = CpuTime.nanos();
            phases.put(
                    "sluice load",
                    new Cost(process.seconds(), process.cpuSeconds() + (cpuLoaded - cpu - memory.cpuNanos()) / 1e9));
            requireRows(first, cluster.table(APP));
            phases.put("first reads", cost(System.nanoTime() - loaded, CpuTime.nanos() - cpuLoaded));
        }
        return phases;
    }

    private MeasuredProcess runLoadCommand(TsvInput input, Path root, Cluster cluster)
            throws IOException, StoppedException {
        List<String> command = List.of(
                launcher.toString(),
                "load",
                input.file().toString(),
                "--no-header",
                "--root=" + root,
                "--app=" + APP,
                "--meta=" + cluster.metaServer());
        return MeasuredProcess.run(command, directory, directory.resolve("load.log"), stop);
    }

    private void requireAllRows(TsvInput input, Cluster cluster, int appId) throws IOException {
        // The scans take longer than the load, so the servers run them concurrently.
        List<CompletableFuture<ReplicaDigests>> scans = cluster.replicaServers().stream()
                .map(server -> CompletableFuture.supplyAsync(
                        () -> ReplicaDigests.of(cluster.admin(), List.of(server), appId, partitions),
                        task -> new Thread(task).start()))
                .toList();
        ReplicaDigests digests = new ReplicaDigests(scans.stream()
                .flatMap(scan -> scan.join().byPartition().entrySet().stream())
                .collect(groupingBy(
                        Map.Entry::getKey, flatMapping(partition -> partition.getValue().stream(), toList()))));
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
}
