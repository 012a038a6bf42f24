package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.Patience;
import java.io.IOException;
import java.util.List;

/**
 * Replaces a file set with files that are already in the store.
 *
 * @deprecated use {@link dev.sluice.bulkload.write.SetSwitch}
 */
@Deprecated
public final class SetSwitch {
    private final dev.sluice.bulkload.write.SetSwitch delegate;

    public SetSwitch(
            BlockStore store, FileSetLocation location, boolean hasSidecars, Patience patience, long nowWallMs) {
        delegate = new dev.sluice.bulkload.write.SetSwitch(store, location, hasSidecars, patience, nowWallMs);
    }

    public boolean mayBeDone() {
        return delegate.mayBeDone();
    }

    public void perform(BulkLoadInfo info, List<Manifest> manifests) throws IOException {
        delegate.perform(info, manifests);
    }
}
