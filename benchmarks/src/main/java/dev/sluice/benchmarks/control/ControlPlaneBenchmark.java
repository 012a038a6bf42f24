package dev.sluice.benchmarks.control;

import dev.sluice.dist.logging.Logging;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the meta leader's cost of running a load on a large simulated cluster. */
@Command(
        name = "control-plane",
        description = {
            "Runs a load on large simulated clusters and shows what it costs the meta leader.",
            "",
            "The meta server and the node streams are real, and run in one thread in virtual time. Replica groups "
                    + "are stubs that send reports but transfer no data. Downloads take two seconds each, five "
                    + "at a time on a node. CPU time covers the leader's tasks, excluding encoding and sockets. One "
                    + "warm-up cluster is not counted.",
            "",
            "The journal is in memory. For 100,000 partitions, set SLUICE_JAVA_OPTIONS=-Xmx14g.",
        },
        mixinStandardHelpOptions = true)
public final class ControlPlaneBenchmark implements Callable<Integer> {
    private static final long QUIET_MS = 60_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--nodes",
            defaultValue = "200",
            paramLabel = "N",
            description = "Replica servers (default: ${DEFAULT-VALUE}).")
    private int nodes;

    @Option(
            names = "--partitions",
            split = ",",
            defaultValue = "1000,3000,10000",
            paramLabel = "N",
            description =
                    "Partition counts of the loaded app; each runs in its own cluster (default: ${DEFAULT-VALUE}).")
    private List<Integer> partitions;

    @Option(
            names = "--files",
            defaultValue = "4",
            paramLabel = "N",
            description = "Files of each partition (default: ${DEFAULT-VALUE}).")
    private int files;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Path log = Files.createTempFile("sluice-control-plane-", ".log");
        Logging.toFile(log);
        try {
            measure(Math.min(300, partitions.get(0)));
            out.printf(Locale.ROOT, "%d nodes, 3 replicas of each partition, %d files of 64 MiB each%n", nodes, files);
            out.printf(
                    Locale.ROOT,
                    "%10s %9s %10s %10s %11s %11s %10s %10s%n",
                    "partitions",
                    "CPU s",
                    "CPU µs/p",
                    "records/p",
                    "entries",
                    "journal KiB",
                    "heap MiB",
                    "virtual s");
            for (int count : partitions) {
                print(out, count, measure(count));
            }
        } finally {
            Files.delete(log);
        }
        return 0;
    }

    private record Measured(StubbedCluster.Work work, long heapBytes) {
        double seconds() {
            return work.busyNanos() / 1e9;
        }

        double microsPer(int partitions) {
            return work.busyNanos() / 1e3 / partitions;
        }

        double recordsPer(int partitions) {
            return 1.0 * work.records() / partitions;
        }
    }

    private Measured measure(int count) throws IOException {
        StubbedCluster cluster = new StubbedCluster(nodes, count, files);
        cluster.idle(QUIET_MS);
        StubbedCluster.Work before = cluster.work();
        long heapBefore = heapBytes();
        long[] heap = new long[1];
        cluster.load(() -> heap[0] = heapBytes() - heapBefore);
        return new Measured(cluster.work().since(before), heap[0]);
    }

    private static void print(PrintWriter out, int count, Measured measured) {
        StubbedCluster.Work work = measured.work();
        out.printf(
                Locale.ROOT,
                "%,10d %9.2f %10.0f %10.2f %,11d %,11d %10.1f %10.1f%n",
                count,
                measured.seconds(),
                measured.microsPer(count),
                measured.recordsPer(count),
                work.entries(),
                work.journalBytes() >> 10,
                measured.heapBytes() / 1048576.0,
                work.atMs() / 1e3);
        out.flush();
    }

    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
