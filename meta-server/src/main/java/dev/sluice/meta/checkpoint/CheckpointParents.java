package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.load.LoadSource;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.ManifestPin;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.meta.state.CheckpointRecord;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.internal.LoadedSet;
import dev.sluice.wire.internal.SaveOrder;
import java.util.Optional;

/**
 * What a checkpoint may take files over from: the one before it, and the set of a load since then. Whoever writes compares each row,
 * so a wrong choice costs time only. A server that knows only the first kind takes the id of a load for a checkpoint that is gone, and
 * writes all rows.
 */
final class CheckpointParents {
    private CheckpointParents() {}

    /** A save that begins, on top of what there is. */
    static CheckpointRun choose(MetaState state, CheckpointRun begun) {
        CheckpointRun save = begun.onTopOf(state.checkpointsOf(begun.appId()));
        if (save.parentEpoch() != 0 || state.format() < CheckpointRecord.REMEMBERED_SINCE) {
            return save;
        }
        return findLoad(state, save)
                .map(load -> save.onTopOfLoad(load.loadId()))
                .orElse(save);
    }

    /** Names them in the order for a partition, and says whether deleted keys are written too. */
    static SaveOrder addTo(SaveOrder order, MetaState state, CheckpointRun save, int partitionIndex) {
        if (state.format() >= Tombstone.SINCE_FORMAT && allowsBehind(state, save)) {
            order.setWithTombstones(true);
        }
        if (save.parentEpoch() == 0) {
            return order;
        }
        AppLoad load = findLoad(state, save).orElse(null);
        if (load == null || load.loadId() != save.parentEpoch()) {
            order.setParentEpoch(save.parentEpoch());
        }
        if (load != null) {
            LoadSource set = load.plan().source();
            ManifestPin pin = load.partitions().get(partitionIndex).pin();
            if (pin != null) {
                order.setLoaded(new LoadedSet(set.root(), set.cluster(), set.app(), pin.digest()));
            }
        }
        return order;
    }

    private static boolean allowsBehind(MetaState state, CheckpointRun save) {
        return state.findApp(save.appId())
                .filter(app -> Boolean.parseBoolean(app.envs().get("rocksdb.allow_ingest_behind")))
                .isPresent();
    }

    /** Without the full checks a set may have rows for which a restore would refuse it. */
    private static Optional<AppLoad> findLoad(MetaState state, CheckpointRun save) {
        return state.loads()
                .find(save.appId())
                .filter(load ->
                        load.loadId() >= save.parentEpoch() && load.phase().status() == BulkLoadStatus.BLS_SUCCEED)
                .filter(load -> !load.plan().isRollback() && load.plan().hasFullChecks())
                .filter(load -> load.plan().source().provider().equals(save.provider()));
    }

    /** The epoch of the checkpoint that it goes on from; 0 if that is none, or a load. */
    static long checkpointOf(MetaState state, CheckpointRun save) {
        boolean isCheckpoint =
                state.checkpointsOf(save.appId()).made().stream().anyMatch(made -> made.epoch() == save.parentEpoch());
        return isCheckpoint ? save.parentEpoch() : 0;
    }
}
