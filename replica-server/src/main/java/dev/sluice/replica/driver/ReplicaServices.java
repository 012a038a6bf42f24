package dev.sluice.replica.driver;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.checkpoint.NodeCheckpoints;
import dev.sluice.replica.compaction.CompactionSlots;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.epoch.StoredEpochServices;
import dev.sluice.replica.learn.CheckpointDownloader;
import dev.sluice.replica.learn.LearnServices;
import dev.sluice.replica.learn.LearnerCheckpointStore;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.storage.CorruptionTracker;
import dev.sluice.replica.storage.ReplicaSettings;
import dev.sluice.replica.upkeep.MaintenanceServices;
import dev.sluice.replica.upkeep.NodeScrubs;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * The services shared by all replicas of a node.
 *
 * @param self the address of this server in partition configurations
 * @param incarnation the incarnation of this process
 * @param format the format version that the cluster writes
 * @param agreedClock the wall clock checked against the meta leader's, for whatever deletes or overwrites by age
 * @param disks the data directories
 * @param logs opens the log in a directory
 * @param maintenance returns the executor for blocking I/O on a path's disk: opening, flushing, RocksDB checkpoints
 * @param publishes returns the executor that prepares and applies publishes on a path's disk
 * @param compactions schedules manual compactions
 * @param saves uploads app checkpoints
 * @param endReaders closes a replica's long-lived readers, such as scans, before its engine is closed
 */
public record ReplicaServices(
        HostPort self,
        long incarnation,
        IntSupplier format,
        AgreedClock agreedClock,
        FileSystem files,
        DataDirectories disks,
        EngineFactory engines,
        Function<Path, MutationLog> logs,
        RpcClient rpc,
        Function<Path, Executor> maintenance,
        Function<Path, Executor> publishes,
        CompactionSlots compactions,
        NodeCheckpoints saves,
        NodeScrubs scrubs,
        CorruptionTracker corruptions,
        LearnerCheckpointStore checkpointStore,
        CheckpointDownloader downloader,
        ReplicaLoads.Factory loads,
        Consumer<Gpid> endReaders,
        ReplicaSettings settings)
        implements LearnServices, MaintenanceServices, StoredEpochServices {
    /** A scan batch, the longest kind of read, takes up to 5 s. */
    private static final long READERS_MS_MAX = 30_000;

    private static final long READERS_CHECK_INTERVAL_MS = 100;

    @Override
    public long tryTransfer(int bytes) {
        return saves.throttle().tryAcquire(bytes);
    }

    @Override
    public Executor maintenance(Path path) {
        return maintenance.apply(path);
    }

    /**
     * Closes the readers of a closed engine and blocks until it is unused. Until then its background work still uses its files, so no other
     * engine can be opened there. Returns false if it is still in use after 30 s.
     */
    @Override
    public boolean awaitUnused(Gpid gpid, Engine closed) throws InterruptedException {
        for (long waitedMs = 0; waitedMs < READERS_MS_MAX; waitedMs += READERS_CHECK_INTERVAL_MS) {
            // Repeated, because a scan that was in the middle of a batch may have been re-registered since.
            endReaders.accept(gpid);
            if (closed.awaitClosed(READERS_CHECK_INTERVAL_MS)) {
                return true;
            }
        }
        return false;
    }
}
