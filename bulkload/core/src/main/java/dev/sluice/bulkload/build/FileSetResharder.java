package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.transfer.PartitionCopies;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Rewrites a file set for another number of partitions.
 *
 * @deprecated moved to {@link dev.sluice.bulkload.copy.FileSetResharder}, which is internal. This class keeps working.
 */
@Deprecated
public final class FileSetResharder {
    private final dev.sluice.bulkload.copy.FileSetResharder delegate;

    public FileSetResharder(
            FileSetSource from,
            PartitionCopies copies,
            BlockStore store,
            FileSetLocation location,
            BuildOptions options) {
        delegate = new dev.sluice.bulkload.copy.FileSetResharder(from, copies, store, location, options);
    }

    public FileSetResharder(
            FileSetSource from,
            PartitionCopies copies,
            BlockStore store,
            FileSetLocation location,
            BuildOptions options,
            int valueVersion) {
        delegate = new dev.sluice.bulkload.copy.FileSetResharder(from, copies, store, location, options, valueVersion);
    }

    public BuildResult reshard(StopSignal stop, Consumer<BuildProgress> listener)
            throws SourceException, IOException, StoppedException {
        return delegate.reshard(stop, listener);
    }
}
