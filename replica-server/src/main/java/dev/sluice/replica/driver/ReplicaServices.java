package dev.sluice.replica.driver;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.checkpoint.NodeCheckpoints;
import dev.sluice.replica.compaction.CompactionTurns;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.epoch.stored.StoredEpochServices;
import dev.sluice.replica.learn.CheckpointFetch;
import dev.sluice.replica.learn.CheckpointShelf;
import dev.sluice.replica.learn.LearnServices;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.storage.Corruptions;
import dev.sluice.replica.storage.ReplicaSettings;
import dev.sluice.replica.upkeep.NodeScrubs;
import dev.sluice.replica.upkeep.UpkeepServices;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * What all replicas of a node share.
 *
 * @param self this server, as configurations name it
 * @param incarnation of this process
 * @param format the format version that the cluster writes
 * @param agreedClock the wall clock checked against the meta leader's, for whatever deletes or overwrites by age
 * @param disks where replicas lie
 * @param logs opens the log in a directory
 * @param maintenance gives who runs what waits for the disk of a path: opening, flushing, publishing, checkpoints
 * @param compactions runs those that operators ask for
 * @param saves writes rows for checkpoints of apps
 * @param endReaders ends what holds rows of a replica for longer than one read: its engine is about to go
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
        CompactionTurns compactions,
        NodeCheckpoints saves,
        NodeScrubs scrubs,
        Corruptions corruptions,
        CheckpointShelf shelf,
        CheckpointFetch fetch,
        LoadHooksFactory loads,
        Consumer<Gpid> endReaders,
        ReplicaSettings settings)
        implements LearnServices, UpkeepServices, StoredEpochServices {
    /** A batch of a scan takes up to 5 s, and no read takes longer. */
    private static final long READERS_MS_MAX = 30_000;

    private static final long READERS_LOOK_MS = 100;

    @Override
    public long tryTransfer(int bytes) {
        return saves.throttle().tryAcquire(bytes);
    }

    @Override
    public Executor maintenance(Path path) {
        return maintenance.apply(path);
    }

    /**
     * Ends the readers of a closed engine until nobody uses it: before that its background work goes on in its files, and no
     * other can be opened in its place. False if it is still used after 30 s. Blocks.
     */
    @Override
    public boolean awaitUnused(Gpid gpid, Engine closed) throws InterruptedException {
        for (long waitedMs = 0; waitedMs < READERS_MS_MAX; waitedMs += READERS_LOOK_MS) {
            // Again each time: a scan that was in the middle of a batch has been put back since.
            endReaders.accept(gpid);
            if (closed.awaitClosed(READERS_LOOK_MS)) {
                return true;
            }
        }
        return false;
    }
}
