package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.work.ParallelFiles;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/** Visits the partitions of a stored set concurrently, because a single connection is slow. */
@Internal
public final class EachPartition {
    private EachPartition() {}

    public interface Action<T> {
        T run(int partition) throws SourceException, IOException, StoppedException;
    }

    /** Returns the results in order, or throws the failure of the lowest partition. */
    public static <T> List<T> map(int count, Action<T> action) throws SourceException, IOException, StoppedException {
        Map<Integer, T> results = new ConcurrentSkipListMap<>();
        NavigableMap<Integer, Exception> failures = new ConcurrentSkipListMap<>();
        ParallelFiles.forEach(IntStream.range(0, count).boxed().toList(), partition -> {
            try {
                if (failures.lowerKey(partition) == null) {
                    results.put(partition, action.run(partition));
                }
            } catch (SourceException | IOException | StoppedException e) {
                failures.put(partition, e);
            }
        });
        if (failures.isEmpty()) {
            return List.copyOf(results.values());
        }
        Exception first = failures.firstEntry().getValue();
        if (first instanceof SourceException fault) {
            throw fault;
        }
        if (first instanceof IOException failure) {
            throw failure;
        }
        throw (StoppedException) first;
    }
}
