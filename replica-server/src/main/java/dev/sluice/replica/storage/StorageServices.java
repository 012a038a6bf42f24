package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.log.MutationLog;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** The server-wide services that the storage of a replica needs. */
public interface StorageServices {
    ReplicaSettings settings();

    FileSystem files();

    DataDirectories disks();

    EngineFactory engines();

    /** Opens the log in a directory. */
    Function<Path, MutationLog> logs();

    CorruptionTracker corruptions();

    /** The executor for blocking work on the disk that holds the path. */
    Executor maintenance(Path path);

    /** Blocks until no reader uses a closed engine. Returns false on a timeout. */
    boolean awaitUnused(Gpid gpid, Engine closed) throws InterruptedException;
}
