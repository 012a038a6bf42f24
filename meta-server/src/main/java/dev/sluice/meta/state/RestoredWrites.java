package dev.sluice.meta.state;

import dev.sluice.bulkload.load.KeepWrites;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Finds the client writes that an app has received through an app checkpoint. A checkpoint has their rows, but not their write history, so
 * no load can replay them. A load whose as-of time precedes such writes would lose them, and must be refused.
 *
 * <p>For example, an app is restored from a checkpoint of 06:00. An export as of 05:00 lacks the writes of 05:00 to 06:00. An export as of
 * 07:00 includes them, and can be loaded. The export as of 05:00 is unsafe even after that load, so a {@code replace} with an as-of time
 * inherits the restored writes of the generation that it replaces.
 */
public record RestoredWrites(App app, LoadHistory history) {
    /** Returns a time after all restored writes of the current generation, or 0 if it has none. */
    public long endMs() {
        List<RecordedLoad> lineage = lineage();
        boolean isComplete = history.hasAllLoadsSince(0) || lineage.stream().anyMatch(RestoredWrites::discardsWrites);
        long endMs = lineage.stream().mapToLong(this::endMsOf).reduce(isComplete ? 0 : forgottenEndMs(), Math::max);
        return endMs == 0 && history.servesRestoredWrites() ? app.createdMs() : endMs;
    }

    /**
     * Whether a rollback to the generation would lose restored writes. That is so if a checkpoint that was loaded later has writes from after
     * the generation was last served. If the checkpoint is older than that, the rollback only undoes its load, and loses nothing.
     */
    public boolean areLackedBy(long generation) {
        long servedUntilMs = history.loads().stream()
                .filter(load -> load.hasSucceeded() && load.switchesGeneration())
                .takeWhile(load -> generation != (isReplace(load) ? load.loadId() : load.rollbackTo()))
                .mapToLong(load -> load.origin().startedAtMs())
                .min()
                .orElse(Long.MAX_VALUE);
        return lineage().stream().anyMatch(load -> discardsWrites(load) && endMsOf(load) > servedUntilMs);
    }

    /** Returns the recorded loads since the last {@code replace} that discarded client writes, including that one. */
    private List<RecordedLoad> lineage() {
        List<RecordedLoad> lineage = new ArrayList<>();
        long generation = history.dataTimes().generation();
        while (true) {
            lineage.addAll(history.loadsInto(generation));
            if (history.find(generation).filter(base -> !discardsWrites(base)).isEmpty()) {
                return lineage;
            }
            generation = history.generationBefore(generation);
        }
    }

    private long endMsOf(RecordedLoad load) {
        LoadOrigin origin = load.origin();
        return origin.readsCheckpoint() && origin.checkpointEndMs() != KeepWrites.END_WITHOUT_WRITES
                ? origin.writesEndMs(app.createdMs())
                : 0;
    }

    /**
     * The history keeps only recent loads, and an older one may have restored a checkpoint. Returns the latest time at which the writes of
     * such a checkpoint can end. The id of a load or generation is its start time.
     */
    private long forgottenEndMs() {
        long firstRecorded = history.loads().get(history.loads().size() - 1).loadId();
        DataTimes times = history.dataTimes();
        // Each remembered export was accepted, so it is newer than the checkpoints of forgotten generations.
        long endMs = times.byGeneration().size() < DataTimes.GENERATIONS_MAX
                ? 0
                : Collections.min(times.byGeneration().values());
        for (var each : times.byGeneration().headMap(firstRecorded).entrySet()) {
            GenerationExports exports = times.exportsOf(each.getKey());
            if (exports.base() != null && exports.base().content().isEmpty()) {
                endMs = Math.max(endMs, each.getKey());
            } else if (exports.hasGuardedWrites()) {
                endMs = Math.max(endMs, Math.min(each.getValue(), firstRecorded));
            }
        }
        return endMs;
    }

    private static boolean discardsWrites(RecordedLoad load) {
        return isReplace(load) && !load.origin().hasAsOf();
    }

    private static boolean isReplace(RecordedLoad load) {
        return load.mode() == LoadMode.REPLACE.getValue();
    }
}
