package dev.sluice.shell.load;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.client.LoadTargets;
import dev.sluice.client.Table;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.SampleRowsResponse;
import dev.sluice.wire.data.SampleRun;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of about 2,000 rows that an app serves. Partitions get their entities by a hash, so a few of them stand for all. One that a large
 * hash key makes larger than the others stands only for itself.
 *
 * @param partitions only those with rows. The weights of their runs add up to the rows of the app
 * @param isComplete true if the app has no other rows
 */
record ServedSample(Map<Integer, SampleRowsResponse> partitions, boolean isComplete) {
    /** Each costs a few requests for every file of the new set. */
    private static final int USUAL_PARTITIONS = 8;

    private static final int LARGE_PARTITIONS_MAX = 64;

    /** Relative to the mean. */
    private static final double LARGE = 1.25;

    private static final int RUNS = 128;

    /** An app with no more rows is compared whole. */
    private static final int ROWS = 2_000;

    /**
     * Omits the partitions that do not answer. Throws the failure of one if the others have no rows.
     *
     * @param isCostly whether each partition costs a read of all its files in the new set, so that only the largest is sampled
     */
    static ServedSample take(Table table, int partitionCount, boolean isCostly, StopSignal stop)
            throws StoppedException {
        Requests requests = new Requests(table, stop);
        Map<Integer, Long> sizes = new TreeMap<>();
        List<Integer> all = IntStream.range(0, partitionCount).boxed().toList();
        if (isCostly || partitionCount > USUAL_PARTITIONS) {
            requests.ask(all, partition -> 0)
                    .forEach((partition, reply) -> sizes.put(partition, reply.getEstimatedRows()));
            sizes.values().removeIf(rows -> rows == 0);
        } else {
            all.forEach(partition -> sizes.put(partition, 1L));
        }
        double total = sizes.values().stream().mapToDouble(rows -> rows).sum();
        List<Integer> large = sizes.keySet().stream()
                .filter(partition ->
                        isCostly || total <= ROWS || sizes.getOrDefault(partition, 0L) > LARGE * total / partitionCount)
                .sorted(Comparator.comparingLong(partition -> -sizes.getOrDefault(partition, 0L)))
                .limit(isCostly ? 1 : LARGE_PARTITIONS_MAX)
                .toList();
        List<Integer> usual = sizes.keySet().stream()
                .filter(partition -> !large.contains(partition))
                .toList();
        List<Integer> picked = usual.subList(0, Math.min(usual.size(), isCostly ? 0 : USUAL_PARTITIONS));
        ToDoubleFunction<Integer> scale =
                partition -> large.contains(partition) ? 1 : (double) usual.size() / picked.size();

        Map<Integer, SampleRowsResponse> partitions = requests.ask(
                Stream.concat(large.stream(), picked.stream()).toList(),
                partition -> Math.max(2, (int) Math.ceil(RUNS
                        * (isCostly
                                ? 1
                                : scale.applyAsDouble(partition) * sizes.getOrDefault(partition, 0L) / total))));
        boolean isComplete = requests.failure == null
                && partitions.size() == sizes.size()
                && partitions.values().stream().allMatch(SampleRowsResponse::isIsComplete);
        partitions.values().removeIf(reply -> reply.getRunsSize() == 0);
        if (requests.failure != null && partitions.isEmpty()) {
            throw requests.failure;
        }
        partitions.forEach((partition, reply) ->
                reply.getRuns().forEach(run -> run.setWeight(run.getWeight() * scale.applyAsDouble(partition))));
        return new ServedSample(partitions, isComplete);
    }

    private static final class Requests {
        private final Table table;
        private final StopSignal stop;
        private @Nullable ClientException failure;

        Requests(Table table, StopSignal stop) {
            this.table = table;
            this.stop = stop;
        }

        Map<Integer, SampleRowsResponse> ask(List<Integer> partitions, IntUnaryOperator runs) throws StoppedException {
            List<CompletableFuture<SampleRowsResponse>> replies = partitions.stream()
                    .map(partition -> LoadTargets.sample(table, partition, runs.applyAsInt(partition)))
                    .toList();
            Map<Integer, SampleRowsResponse> answered = new TreeMap<>();
            try (StopSignal.Registration ignored =
                    stop.onStop(() -> replies.forEach(reply -> reply.complete(new SampleRowsResponse())))) {
                for (int i = 0; i < replies.size(); i++) {
                    try {
                        answered.put(partitions.get(i), ClientException.await(replies.get(i)));
                    } catch (ClientException e) {
                        failure = e;
                    }
                }
            }
            stop.throwIfStopped();
            return answered;
        }
    }

    /**
     * Whether the given rows of clients are the loaded ones: the sample has no others, and would have if they existed. Clients may have
     * overwritten every loaded row, and the rows of a Pegasus backup look as if they had.
     */
    boolean hasOnlyOverwritten(long loadedRows, Predicate<byte[]> mayBeLoaded) {
        return runs().allMatch(run -> run.getLoadedSize() == 0)
                && runs().mapToDouble(run -> run.getWeight()
                                        * run.getWritten().stream()
                                                .map(Blob::bytes)
                                                .filter(mayBeLoaded)
                                                .count())
                                .sum()
                        <= 2.0 * loadedRows;
    }

    private Stream<SampleRun> runs() {
        return partitions.values().stream().flatMap(reply -> reply.getRuns().stream());
    }
}
