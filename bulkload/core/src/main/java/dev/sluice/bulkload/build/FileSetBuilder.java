package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Builds a file set from rows in any order.
 *
 * @deprecated use {@link dev.sluice.bulkload.write.FileSetBuilder}
 */
@Deprecated
public final class FileSetBuilder {
    private final dev.sluice.bulkload.write.FileSetBuilder delegate;

    public FileSetBuilder(BlockStore store, FileSetLocation location, BuildOptions options) {
        delegate = new dev.sluice.bulkload.write.FileSetBuilder(store, location, options);
    }

    public BuildResult build(RowSource rows, StopSignal stop, Consumer<BuildProgress> listener)
            throws BuildException, IOException, StoppedException {
        return delegate.build(rows, stop, listener);
    }

    public BuildResult build(
            RowSource rows, StopSignal stop, Consumer<BuildProgress> listener, BadRowListener badRowListener)
            throws BuildException, IOException, StoppedException {
        return delegate.build(rows, stop, listener, badRowListener);
    }
}
