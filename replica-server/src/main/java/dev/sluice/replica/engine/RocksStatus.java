package dev.sluice.replica.engine;

import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.RocksDBException;

/** Reports what a {@link RocksEngine} has applied. */
interface RocksStatus extends EngineStatus, EngineCore.Role {
    @Override
    default long appliedDecree() {
        return core().applied.decree();
    }

    @Override
    default long durableDecree() {
        return core().call(
                        "the durable decree cannot be read",
                        open -> core().applied.readDurableDecree(open.database()));
    }

    @Override
    default long knownDurableDecree() {
        return core().applied.knownDurableDecree();
    }

    @Override
    default long publishedLoadId() {
        return core().applied.publishedLoadId();
    }

    @Override
    default long lastWriteMs() {
        return core().applied.lastWriteMs();
    }

    @Override
    default long epoch() {
        return core().applied.epoch();
    }

    @Override
    default WriteHistory history() {
        return core().historyState.get();
    }

    @Override
    default ServingPeriods servingPeriods() {
        return core().periods.get();
    }

    @Override
    default List<GenerationInfo> generations() {
        long now = core().generations.current().id();
        List<GenerationInfo> infos = new ArrayList<>();
        for (long id : core().generations.ids()) {
            infos.add(
                    new GenerationInfo(id, id == now, id == now ? core().applied.writesSinceSwitch() : 0));
        }
        return infos;
    }

    @Override
    default ServingOrder servingOrder() {
        return core().generations.order();
    }

    @Override
    default boolean isEmptyGeneration(long id) {
        try {
            return core().generations.isEmpty(id);
        } catch (RocksDBException e) {
            throw core().failure("the files of generation " + id + " cannot be listed", e);
        }
    }

    @Override
    default GuardedWrites guardedWrites() {
        return core().applied.guardedWrites();
    }
}
