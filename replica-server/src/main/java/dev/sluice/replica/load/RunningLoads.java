package dev.sluice.replica.load;

import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.common.metrics.Metrics;
import dev.sluice.common.time.Clock;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks which replicas of a node have a load in progress and since when. Thread-safe. */
final class RunningLoads {
    private final Clock clock;
    private final Map<MemberDriver, Since> running = new ConcurrentHashMap<>();
    private final Map<MemberDriver, Since> publishing = new ConcurrentHashMap<>();
    private final Map<MemberDriver, Long> unfinished = new ConcurrentHashMap<>();

    /** The start time of a load or its publish, by {@link Clock#nowMs}. */
    private record Since(long loadId, long beganMs) {
        private Since orOlder(Since before) {
            return before.loadId == loadId ? before : this;
        }
    }

    RunningLoads(Clock clock) {
        this.clock = clock;
    }

    /** Records the state of a replica's load. Returns the id of the load that needs no more work there since this call; 0 for none. */
    long recordState(MemberDriver replica, MemberLoad load) {
        Since now = new Since(load.state().loadId(), clock.nowMs());
        put(running, replica, now, load.isRunning());
        put(publishing, replica, now, load.isToPublish());
        long loadId = load.unfinishedLoadId();
        Long before = loadId == 0 ? unfinished.remove(replica) : unfinished.put(replica, loadId);
        return before == null || before == loadId ? 0 : before;
    }

    /** True if that load, or an older one, may still need work on this node. */
    boolean hasUnfinishedUpTo(long loadId) {
        return unfinished.values().stream().anyMatch(each -> each <= loadId);
    }

    private static void put(Map<MemberDriver, Since> replicas, MemberDriver replica, Since now, boolean isIncluded) {
        if (isIncluded) {
            replicas.merge(replica, now, (before, same) -> same.orOlder(before));
        } else {
            replicas.remove(replica);
        }
    }

    /** Called when a replica closes. */
    void forget(MemberDriver replica) {
        running.remove(replica);
        publishing.remove(replica);
        unfinished.remove(replica);
    }

    void register(Metrics metrics) {
        metrics.gauge(
                "bulk_load_running_count",
                "Replicas whose load has started and is not yet published or cleaned up.",
                running::size);
        metrics.gauge(
                "bulk_load_max_duration_ms",
                "Elapsed time of the longest-running load on this node, including the time for which it is held.",
                () -> longestMs(running.values()));
        metrics.gauge(
                "bulk_load_ingesting_count",
                "Replicas that are publishing a staged load: preparing the engine, waiting for the"
                        + " other members, or ingesting.",
                publishing::size);
        metrics.gauge(
                "bulk_load_ingestion_max_duration_ms",
                "Elapsed time of the longest-running publish on this node.",
                () -> longestMs(publishing.values()));
    }

    private long longestMs(Collection<Since> since) {
        long now = clock.nowMs();
        return since.stream().mapToLong(each -> now - each.beganMs).max().orElse(0);
    }
}
