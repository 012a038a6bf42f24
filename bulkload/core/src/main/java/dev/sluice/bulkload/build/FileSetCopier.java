package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Copies a file set within its store.
 *
 * @deprecated use {@link dev.sluice.bulkload.copy.FileSetCopier}
 */
@Deprecated
public final class FileSetCopier {
    private final dev.sluice.bulkload.copy.FileSetCopier delegate;

    public FileSetCopier(FileSetSource from, FileSetLocation location) {
        delegate = new dev.sluice.bulkload.copy.FileSetCopier(from, location);
    }

    public List<Manifest> copy(StopSignal stop, LongConsumer onCopied)
            throws SourceException, IOException, StoppedException {
        return delegate.copy(stop, onCopied);
    }
}
