package dev.sluice.benchmarks.load;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.bulkload.build.BuildException;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.LoadSource;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.dist.logging.Logging;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.shell.fileset.ByteSize;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark scrub}. */
@Command(
        name = "scrub",
        description = {
            "Measures the p99 of reads during a scrub, divided by the quiet p99.",
            "",
            "Loads a set into a cluster of three replica servers in this process. A reader with a fixed rate then runs through"
                    + " rounds of a quiet period and a scrub on all servers. The first round warms up and does not count.",
            "",
            "The files are in the page cache, so the scrubs compete only for CPU time. Each server has its own CPU budget on the"
                    + " same cores. For a single server, run large --parts background."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class ScrubBenchmark implements Callable<Integer> {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String APP = "load";
    private static final int VALUE_BYTES = 1_000;
    private static final int PARTITIONS = 8;
    private static final long POLL_MS = 250;
    private static final long QUIET_MS = 6_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--size",
            defaultValue = "256MiB",
            converter = ByteSize.Converter.class,
            paramLabel = "BYTES",
            description = "Total size of all keys and values.")
    private ByteSize size;

    @Option(names = "--rounds", defaultValue = "5", paramLabel = "N", description = "Measured rounds.")
    private int rounds;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Parent of the temporary working directory; choose the disk to measure.",
            defaultValue = "${sys:java.io.tmpdir}")
    private Path parent;

    private final StopSignal stop = new StopSignal();

    @Override
    public Integer call() throws Exception {
        if (rounds < 1) {
            throw new ParameterException(spec.commandLine(), "--rounds is " + rounds + ", expected at least 1");
        }
        return WorkDirectory.run(parent, stop, spec.commandLine().getOut(), directory -> {
            Logging.toFile(directory.resolve("benchmark.log"));
            Summary ratios = Summary.of(measure(directory));
            printProgress("read p99 during a scrub ÷ quiet: %s", ratios);
            return 0;
        });
    }

    private List<Double> measure(Path directory) throws IOException, BuildException, StoppedException {
        LoadRows rows = LoadRows.ofSize(size.bytes(), VALUE_BYTES, 1);
        BuiltSet set = BuiltSet.build(
                rows, directory.resolve("set"), directory.resolve("build"), APP, PARTITIONS, SstOptions.DEFAULTS, stop);
        try (Cluster cluster = Cluster.start(directory.resolve("cluster"), Map.of())) {
            int appId = cluster.createApp(APP, PARTITIONS);
            LoadSource source = LoadSource.merge(
                    APP, set.cluster(), OneboxLayout.PROVIDER, set.root().toString());
            TimedLoad.run("Loading", cluster.admin(), source, set.bytes() * Cluster.REPLICAS, stop);
            try (SluiceClient client = cluster.clientWithoutRetries();
                    ForegroundTraffic foreground = new ForegroundTraffic(
                            client.table(APP), new ForegroundTraffic.Rates(1_000, 1), VALUE_BYTES, 1, List.of(rows))) {
                foreground.start();
                round("warm-up", cluster, appId, foreground);
                List<Double> ratios = new ArrayList<>();
                for (int round = 1; round <= rounds; round++) {
                    ratios.add(round("round " + round, cluster, appId, foreground));
                }
                foreground.close();
                foreground.failures().requireNone();
                return ratios;
            }
        }
    }

    private double round(String name, Cluster cluster, int appId, ForegroundTraffic foreground)
            throws IOException, StoppedException {
        long quietFrom = System.nanoTime();
        stop.sleep(QUIET_MS);
        long from = System.nanoTime();
        boolean isRunning = ask(cluster, "start", appId);
        while (isRunning) {
            stop.sleep(POLL_MS);
            isRunning = ask(cluster, "status", appId);
        }
        long until = System.nanoTime();
        double quiet = foreground.reads().between(quietFrom, from).p99Ms();
        double during = foreground.reads().between(from, until).p99Ms();
        printProgress(
                "%s: read p99 %.2f ms quiet, %.2f ms during a scrub of %d ms",
                name, quiet, during, TimeUnit.NANOSECONDS.toMillis(until - from));
        return during / quiet;
    }

    /** True if a replica is still being scrubbed. */
    private static boolean ask(Cluster cluster, String action, int appId) throws IOException {
        boolean isRunning = false;
        for (HostPort server : cluster.replicaServers()) {
            String answer =
                    cluster.admin().remoteCommand(server, "replica.scrub", List.of(action, Integer.toString(appId)));
            for (JsonNode replica : JSON.readTree(answer)) {
                String state = replica.path("state").asText();
                if (!state.equals("running") && !state.equals("intact")) {
                    throw new IllegalStateException("the scrub on " + server + " failed: " + replica);
                }
                isRunning |= state.equals("running");
            }
        }
        return isRunning;
    }

    private void printProgress(String format, Object... arguments) {
        Output.line(spec.commandLine().getOut(), format, arguments);
    }
}
