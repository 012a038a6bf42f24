package dev.sluice.benchmarks.meta;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.bulkload.work.LoadThreads;
import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.dist.logging.Logging;
import dev.sluice.meta.image.Image;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.journal.RatisOptions;
import dev.sluice.meta.state.AppRecord.AppCreated;
import dev.sluice.meta.state.AppRecord.AppEnvsChanged;
import dev.sluice.meta.state.ClusterRecord.ClusterCreated;
import dev.sluice.meta.state.ClusterRecord.FormatRaised;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.FunctionLevel;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.PartitionRecord.PartitionsConfigured;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark meta}. */
@Command(
        name = "meta",
        description = {
            "Measures the cost of meta images (snapshots of the meta state).",
            "",
            "Measures the extra heap needed to write an image; the latency of an app env change with and without a "
                    + "follower writing images continuously; and the time until a restarted meta server is leader, "
                    + "with a long journal history and with none. All members run in this process.",
        },
        mixinStandardHelpOptions = true)
public final class MetaBenchmark implements Callable<Integer> {
    private static final int CHANGES_PER_SECOND = 50;
    private static final int ENV_CHARACTERS = 1 << 20;
    private static final int CHANGES_PER_IMAGE = 8;
    private static final int PARTITIONS_PER_RECORD = 5_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--partitions",
            defaultValue = "1000000",
            paramLabel = "N",
            description = "Partitions in the image for the heap measurement (default: ${DEFAULT-VALUE}).")
    private int partitions;

    @Option(
            names = "--group-partitions",
            defaultValue = "50000",
            paramLabel = "N",
            description = "Partitions in the meta state for the latency measurement (default: ${DEFAULT-VALUE}).")
    private int groupPartitions;

    @Option(
            names = "--life-mb",
            defaultValue = "1024",
            paramLabel = "N",
            description = "Megabytes of journal written before the restart (default: ${DEFAULT-VALUE}).")
    private int lifeMb;

    @Option(
            names = "--rounds",
            defaultValue = "5",
            paramLabel = "N",
            description = "Rounds of each measurement (default: ${DEFAULT-VALUE}).")
    private int rounds;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Path directory = Files.createTempDirectory("sluice-meta-");
        Logging.toFile(directory.resolve("log"));
        try {
            measureHeap(out, directory.resolve("heap"));
            measureChanges(out, directory.resolve("changes"));
            measureRestart(out, directory.resolve("restart"));
        } finally {
            new LocalFileSystem().deleteTree(directory);
        }
        return 0;
    }

    /** Returns records that create one app with {@code count} partitions on 200 servers. */
    private static List<MetaRecord> records(int count) {
        List<MetaRecord> records = new ArrayList<>();
        records.add(new ClusterCreated("benchmark", 1, FunctionLevel.STEADY));
        records.add(new FormatRaised(FormatVersions.NEWEST));
        records.add(new AppCreated(1, "orders", "pegasus", count, 3, Collections.emptySortedMap(), true, false, 1));
        List<Configuration> next = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            next.add(new Configuration(
                    new Gpid(1, index), new Ballot(1), node(index), List.of(node(index + 1), node(index + 2))));
            if (next.size() == PARTITIONS_PER_RECORD || index == count - 1) {
                records.add(new PartitionsConfigured(1, next));
                next = new ArrayList<>();
            }
        }
        return records;
    }

    private static HostPort node(int number) {
        return new HostPort("10.0.0." + (1 + number % 200), 34801);
    }

    private void measureHeap(PrintWriter out, Path directory) throws IOException {
        MetaState state = MetaState.EMPTY.replay(records(partitions));
        ImageStore images = new ImageStore(new LocalFileSystem(), directory);
        images.open();
        long before = liveBytes();
        double grownMib = grownMib(() -> write(images, 1, state));
        long againNanos = System.nanoTime();
        Image image = write(images, 2, state);
        double seconds = (System.nanoTime() - againNanos) / 1e9;
        out.printf(
                Locale.ROOT,
                "An image of %,d partitions: %,.0f MiB in %.1f s, for a state of %,.0f MiB; the heap grew by %.1f MiB%n",
                partitions,
                image.bytes() / 1048576.0,
                seconds,
                before / 1048576.0,
                grownMib);
        out.flush();
    }

    /** Returns the peak growth of the live heap, in MiB, while the work runs. */
    private static double grownMib(Runnable work) {
        long before = liveBytes();
        CompletableFuture<Void> done = CompletableFuture.runAsync(work, task -> new Thread(task).start());
        long most = before;
        while (!done.isDone()) {
            long startedNanos = System.nanoTime();
            most = Math.max(most, liveBytes());
            // A full GC pauses the work, so let it run for as long as the GC took.
            LockSupport.parkNanos(System.nanoTime() - startedNanos);
        }
        done.join();
        return (most - before) / 1048576.0;
    }

    private static Image write(ImageStore images, long index, MetaState state) {
        try {
            return images.write(1, index, state);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static List<RatisOptions.Member> members(int count) throws IOException {
        List<RatisOptions.Member> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                members.add(new RatisOptions.Member(new HostPort("127.0.0.1", 34601 + i), free.getLocalPort()));
            }
        }
        return members;
    }

    private void measureChanges(PrintWriter out, Path directory) throws IOException {
        ExecutorService writer = Executors.newSingleThreadExecutor(new LoadThreads("images-"));
        List<RatisOptions.Member> list = members(3);
        List<MinimalMetaServer> members = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                members.add(new MinimalMetaServer(directory.resolve("m" + i), i, list));
            }
            MinimalMetaServer leader = awaitLeader(members);
            records(groupPartitions).forEach(record -> leader.submit(record).join());
            MinimalMetaServer follower = members.get(members.indexOf(leader) == 0 ? 1 : 0);
            changes(leader, 5);
            List<Double> alone = new ArrayList<>();
            List<Double> during = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                alone.add(changes(leader, 10));
                AtomicBoolean ends = new AtomicBoolean();
                CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> writeUntil(follower, ends), writer);
                during.add(changes(leader, 10));
                ends.set(true);
                writing.join();
            }
            double ratio = Summary.of(during).median() / Summary.of(alone).median();
            out.printf(
                    Locale.ROOT,
                    "p99 of a change at %d/s: %s ms, while a follower writes images %s ms%n",
                    CHANGES_PER_SECOND,
                    Summary.of(alone),
                    Summary.of(during));
            Output.line(out, "p99 of a change while images are written ÷ otherwise: %.2f", ratio);
        } finally {
            writer.shutdown();
            members.forEach(MinimalMetaServer::close);
        }
    }

    private static void writeUntil(MinimalMetaServer member, AtomicBoolean ends) {
        try {
            while (!ends.get()) {
                member.writeImage();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Submits changes at a fixed rate and returns their p99 latency in ms, measured from the scheduled time. */
    private static double changes(MinimalMetaServer leader, int seconds) {
        ConcurrentHistogram nanos = new ConcurrentHistogram(3);
        List<CompletableFuture<?>> all = new ArrayList<>();
        long startedNanos = System.nanoTime();
        for (int i = 0; i < seconds * CHANGES_PER_SECOND; i++) {
            long dueNanos = startedNanos + i * TimeUnit.SECONDS.toNanos(1) / CHANGES_PER_SECOND;
            while (System.nanoTime() < dueNanos) {
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            all.add(leader.submit(envs("replica.slow_query_threshold", Integer.toString(i)))
                    .thenRun(() -> nanos.recordValue(System.nanoTime() - dueNanos)));
        }
        all.forEach(CompletableFuture::join);
        return nanos.getValueAtPercentile(99) / 1e6;
    }

    private static MetaRecord envs(String name, String value) {
        return new AppEnvsChanged(1, new TreeMap<>(Map.of(name, value)), List.of());
    }

    private static MinimalMetaServer awaitLeader(List<MinimalMetaServer> members) {
        while (true) {
            for (MinimalMetaServer member : members) {
                if (member.isLeader()) {
                    return member;
                }
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private void measureRestart(PrintWriter out, Path directory) throws IOException {
        List<RatisOptions.Member> one = members(1);
        Path old = directory.resolve("old");
        Path young = directory.resolve("young");
        writeHistory(old, one, lifeMb);
        writeHistory(young, one, 0);
        List<Double> olds = new ArrayList<>();
        List<Double> youngs = new ArrayList<>();
        restart(old, one);
        restart(young, one);
        for (int round = 0; round < rounds; round++) {
            olds.add(restart(old, one));
            youngs.add(restart(young, one));
        }
        double ratio = Summary.of(olds).median() / Summary.of(youngs).median();
        out.printf(
                Locale.ROOT,
                "A restart with 5,000 partitions: %s ms and %.0f MiB of heap after %,d MB of journal, %s ms and %.0f MiB in a "
                        + "new cluster%n",
                Summary.of(olds),
                grownMib(() -> restart(old, one)),
                lifeMb,
                Summary.of(youngs),
                grownMib(() -> restart(young, one)));
        Output.line(out, "restart after that journal ÷ in a new cluster: %.2f", ratio);
    }

    /** Ages a cluster by changing an env until the journal has seen {@code megabytes}, then resets the env to a fixed value. */
    private static void writeHistory(Path directory, List<RatisOptions.Member> members, int megabytes)
            throws IOException {
        try (MinimalMetaServer member = new MinimalMetaServer(directory, 0, members)) {
            awaitLeader(List.of(member));
            records(5_000).forEach(record -> member.submit(record).join());
            for (int i = 1; i <= megabytes; i++) {
                member.submit(envs("a", Character.toString('a' + i % 26).repeat(ENV_CHARACTERS)))
                        .join();
                if (i % CHANGES_PER_IMAGE == 0) {
                    member.writeImage();
                    member.submit(envs("b", Integer.toString(i))).join();
                    member.releaseJournal();
                }
            }
            member.submit(envs("a", "a")).join();
            member.submit(envs("b", "b")).join();
        }
    }

    private static double restart(Path directory, List<RatisOptions.Member> members) {
        long startedNanos = System.nanoTime();
        try (MinimalMetaServer member = new MinimalMetaServer(directory, 0, members)) {
            awaitLeader(List.of(member));
            return (System.nanoTime() - startedNanos) / 1e6;
        }
    }
}
