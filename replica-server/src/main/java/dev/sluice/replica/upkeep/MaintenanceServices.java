package dev.sluice.replica.upkeep;

import dev.sluice.replica.checkpoint.NodeCheckpoints;
import dev.sluice.replica.compaction.CompactionSlots;
import dev.sluice.replica.throttle.CpuBudget;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** The server-wide limits and threads for the compactions, app checkpoints, scrubs and scans of replicas. */
public record MaintenanceServices(
        CompactionSlots compactions,
        NodeCheckpoints appCheckpoints,
        NodeScrubs scrubs,
        ExpiryScanBudget expiryScans,
        CpuBudget cpu,
        Map<Executor, Semaphore> filterScans) {
    /** Leaves one thread of a disk's pool to flushes and learners, which would otherwise queue behind a step of every replica. */
    private static final int FILTER_SCANS_PER_POOL = 2;

    public MaintenanceServices(
            CompactionSlots compactions,
            NodeCheckpoints appCheckpoints,
            NodeScrubs scrubs,
            ExpiryScanBudget expiryScans,
            CpuBudget cpu) {
        this(compactions, appCheckpoints, scrubs, expiryScans, cpu, new ConcurrentHashMap<>());
    }

    Semaphore filterScansOn(Executor pool) {
        return filterScans.computeIfAbsent(pool, any -> new Semaphore(FILTER_SCANS_PER_POOL));
    }
}
