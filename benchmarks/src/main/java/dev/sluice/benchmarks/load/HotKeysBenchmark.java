package dev.sluice.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.Cell;
import dev.sluice.client.EntityQuery;
import dev.sluice.client.KeyWatch;
import dev.sluice.client.Table;
import dev.sluice.dist.logging.Logging;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark hot-keys}. */
@Command(
        name = "hot-keys",
        description = {
            "Measures the CPU time of requests while hot_keys watches, divided by the time without it.",
            "",
            "A client and three replica servers run in this process. Short rounds alternate, and the first third warms up.",
            "",
            "The client reads and writes cached entities of 20 fields. The keys are uniform, so the sketches replace keys most"
                    + " often. The figures are medians of the CPU time of all Java threads, for single reads, batches of 100 entities, and"
                    + " writes."
        },
        mixinStandardHelpOptions = true)
public final class HotKeysBenchmark implements Callable<Integer> {
    private static final String APP = "watched";
    private static final int ENTITIES = 2_000;
    private static final int FIELDS = 20;
    private static final int IN_FLIGHT = 100;
    private static final int ROUNDS = 60;

    @Spec
    private CommandSpec spec;

    private final StopSignal stop = new StopSignal();
    private final SplittableRandom random = new SplittableRandom(1);

    @Override
    public Integer call() throws Exception {
        return WorkDirectory.run(
                Path.of(System.getProperty("java.io.tmpdir")),
                stop,
                spec.commandLine().getOut(),
                directory -> {
                    Logging.toFile(directory.resolve("benchmark.log"));
                    try (Cluster cluster = Cluster.start(directory.resolve("cluster"), Map.of())) {
                        cluster.createApp(APP, 2);
                        Table table = cluster.table(APP);
                        List<Cell> fields = IntStream.range(0, FIELDS)
                                .mapToObj(i -> new Cell(key(i), new byte[8]))
                                .toList();
                        send(ENTITIES, i -> table.multiPut(key(i), fields, 0));
                        compare("single reads", cluster, 500, i -> table.get(anyKey(), key(0)));
                        compare(
                                "batch reads",
                                cluster,
                                10,
                                i -> table.getEntities(Stream.generate(() -> EntityQuery.all(anyKey()))
                                        .limit(100)
                                        .toList()));
                        compare("writes", cluster, 200, i -> table.put(anyKey(), key(0), new byte[8]));
                    }
                    return 0;
                });
    }

    private void compare(String name, Cluster cluster, int count, IntFunction<CompletableFuture<?>> request)
            throws StoppedException {
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            stop.sleep(1);
            long before = round % 2 == 0 ? send(count, request) : 0;
            KeyWatch watch = new KeyWatch(cluster.admin(), APP, 60);
            long on = send(count, request);
            if (watch.finish().isEmpty() || !watch.gaps().isEmpty()) {
                throw new IllegalStateException("the watch failed: " + watch.gaps());
            }
            ratios.add((double) on / (round % 2 == 0 ? before : send(count, request)));
        }
        Output.line(
                spec.commandLine().getOut(),
                "%s, CPU time on ÷ off: %s",
                name,
                Summary.of(ratios.subList(ROUNDS / 3, ROUNDS)));
    }

    /** Returns the CPU time of the requests. */
    private static long send(int count, IntFunction<CompletableFuture<?>> request) {
        Map<Long, Long> start = threadNanos();
        for (int from = 0; from < count; from += IN_FLIGHT) {
            CompletableFuture.allOf(IntStream.range(from, Math.min(count, from + IN_FLIGHT))
                            .mapToObj(request)
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        // Idle threads may have ended meanwhile.
        return threadNanos().entrySet().stream()
                .mapToLong(thread -> Math.max(0, thread.getValue() - start.getOrDefault(thread.getKey(), 0L)))
                .sum();
    }

    /** The process's CPU time is too coarse for short rounds, and includes the JIT compiler. */
    private static Map<Long, Long> threadNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        return Arrays.stream(threads.getAllThreadIds())
                .boxed()
                .collect(Collectors.toMap(id -> id, threads::getThreadCpuTime));
    }

    private byte[] anyKey() {
        return key(random.nextInt(ENTITIES));
    }

    private static byte[] key(int number) {
        return ("customer:" + number).getBytes(UTF_8);
    }
}
