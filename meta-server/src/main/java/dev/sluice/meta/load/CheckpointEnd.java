package dev.sluice.meta.load;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.common.time.ClockTolerance;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Restores;

/** Finds a time after all client writes in an app checkpoint. */
public final class CheckpointEnd {
    private CheckpointEnd() {}

    /**
     * Without a recorded end, the store dates the checkpoint: its description is written last, and a copy is later still. Returns 0 for
     * other sets, and the maximum if the store's time is implausible. Blocks.
     */
    public static long findMs(MetaState state, BlockStore store, FileSetLocation location, BulkLoadInfo info)
            throws BlockStoreException {
        long recordedMs = Restores.checkpointEndMs(state, info);
        if (recordedMs != 0 || info.savedApp().isEmpty()) {
            return recordedMs;
        }
        long endMs = store.modifiedAtMs(location.infoPath()) + ClockTolerance.MS;
        return endMs > info.savedApp().get().epoch() ? endMs : Long.MAX_VALUE;
    }
}
