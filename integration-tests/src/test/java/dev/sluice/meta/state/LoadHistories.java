package dev.sluice.meta.state;

import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.common.ErrorCode;
import dev.sluice.wire.bulkload.BulkLoadStatus;

/** Changes a load history as the replay of the journal does, for tests that run no meta server. */
public final class LoadHistories {
    private LoadHistories() {}

    public static LoadHistory empty(int appId) {
        return LoadHistory.before(appId, null);
    }

    public static LoadHistory afterSuccess(LoadHistory history, LoadPlan plan, LoadOrigin origin, long endedMs) {
        LoadHistory closed = history.started(plan, origin)
                .closed(
                        new RecordedLoad.Result(BulkLoadStatus.BLS_SUCCEED, new LoadError(ErrorCode.ERR_OK, "")),
                        endedMs);
        return new LoadHistory(
                closed.appId(),
                closed.loads(),
                closed.dataTimes().after(closed.loads().get(0)),
                0,
                closed.succession());
    }

    public static LoadHistory afterReplacing(LoadHistory history, LoadHistory replaced, long writesEndMs) {
        return history.replacing(replaced, writesEndMs);
    }
}
