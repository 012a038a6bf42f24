package dev.sluice.shell.load;

import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.client.LoadTargets;
import dev.sluice.client.Table;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.SampleRowsResponse;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * The keys of about 2,000 rows that an app serves. Partitions get their entities by a hash, so a few of them stand for all.
 *
 * @param partitions only those with rows
 * @param isComplete true if the app has no other rows
 */
record ServedSample(Map<Integer, SampleRowsResponse> partitions, boolean isComplete) {
    /** Each costs a few requests for every file of the new set. */
    static final int PARTITIONS = 8;

    private static final int RUNS = 256;

    /** Fewer entities show that the table is tiny, or that its few hash keys leave most partitions empty. */
    private static final int ENTITIES_MIN = 32;

    /** Omits the partitions that do not answer. Throws the failure of one if the others have no rows. */
    static ServedSample take(Table table, int partitionCount, int wantedPartitions, StopSignal stop)
            throws StoppedException {
        int count = Math.min(partitionCount, wantedPartitions);
        ServedSample sample = of(table, count, partitionCount, stop);
        return count == partitionCount || sample.entities() >= ENTITIES_MIN
                ? sample
                : of(table, partitionCount, partitionCount, stop);
    }

    private static ServedSample of(Table table, int count, int partitionCount, StopSignal stop)
            throws StoppedException {
        List<CompletableFuture<SampleRowsResponse>> replies = IntStream.range(0, count)
                .mapToObj(partition -> LoadTargets.sample(table, partition, Math.max(2, RUNS / count)))
                .toList();
        Map<Integer, SampleRowsResponse> partitions = new TreeMap<>();
        boolean isComplete = count == partitionCount;
        ClientException failure = null;
        try (StopSignal.Registration ignored =
                stop.onStop(() -> replies.forEach(reply -> reply.complete(new SampleRowsResponse())))) {
            for (int partition = 0; partition < count; partition++) {
                try {
                    SampleRowsResponse reply = ClientException.await(replies.get(partition));
                    isComplete &= reply.isIsComplete();
                    if (reply.getLoadedSize() + reply.getWrittenSize() > 0) {
                        partitions.put(partition, reply);
                    }
                } catch (ClientException e) {
                    failure = e;
                }
            }
        }
        stop.throwIfStopped();
        if (failure != null && partitions.isEmpty()) {
            throw failure;
        }
        return new ServedSample(partitions, isComplete && failure == null);
    }

    boolean hasLoadedRows() {
        return partitions.values().stream().anyMatch(reply -> reply.getLoadedSize() > 0);
    }

    /** Counts no further than {@link #ENTITIES_MIN}. */
    private int entities() {
        Set<ByteBuffer> entities = new HashSet<>();
        for (SampleRowsResponse reply : partitions.values()) {
            for (Blob key : reply.getLoadedSize() > 0 ? reply.getLoaded() : reply.getWritten()) {
                entities.add(ByteBuffer.wrap(EntityTombstone.entityOf(key.bytes())));
                if (entities.size() == ENTITIES_MIN) {
                    return ENTITIES_MIN;
                }
            }
        }
        return entities.size();
    }
}
