package dev.sluice.shell.load;

import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.QueryLoadTargetResponse;
import dev.sluice.wire.bulkload.TargetLoad;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** A load, and the run that started it. */
record LoadOfRun(int appId, long loadId, String run, StartRecord start) {
    /** Several runs may have loaded one finished set in place. A load belongs to the last one that preceded it. */
    static Optional<LoadOfRun> of(int appId, TargetLoad load, Map<String, StartRecord> starts) {
        return starts.entrySet().stream()
                .filter(start -> start.getValue().describes(load))
                .max(Comparator.comparingLong(start -> start.getValue().afterLoadId()))
                .map(start -> new LoadOfRun(appId, load.getLoadId(), start.getKey(), start.getValue()));
    }

    /** The newest load or rollback that has changed the app's rows, or may still do so. */
    static Optional<TargetLoad> latestEffective(QueryLoadTargetResponse target) {
        return target.getLoads().stream()
                .filter(load -> load.getStatus() != BulkLoadStatus.BLS_FAILED
                        && load.getStatus() != BulkLoadStatus.BLS_CANCELED)
                .findFirst();
    }
}
