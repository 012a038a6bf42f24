package dev.sluice.replica.engine.read;

import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.replica.engine.EngineStatus;
import dev.sluice.replica.engine.ExpirySurvey;
import dev.sluice.replica.engine.db.AppliedState;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.db.Generations;
import dev.sluice.replica.engine.db.Guarded;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.db.RocksDatabase;
import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Reports what an engine has applied. */
public final class RocksStatus implements EngineStatus {
    private static final int SKIPPED_DELETES_MAX = 256;

    /** A step of an iterator takes about as long as reading this much. */
    private static final int ROW_COST_BYTES = 256;

    private final Guarded<RocksDatabase> database;
    private final Generations generations;
    private final AppliedState applied;
    private final Supplier<WriteHistory> historyState;
    private final Supplier<ServingPeriods> periods;

    public RocksStatus(
            Guarded<RocksDatabase> database,
            Generations generations,
            AppliedState applied,
            Supplier<WriteHistory> historyState,
            Supplier<ServingPeriods> periods) {
        this.database = database;
        this.generations = generations;
        this.applied = applied;
        this.historyState = historyState;
        this.periods = periods;
    }

    @Override
    public long appliedDecree() {
        return applied.decree();
    }

    @Override
    public long durableDecree() {
        return database.call("the durable decree cannot be read", applied::readDurableDecree);
    }

    @Override
    public long knownDurableDecree() {
        return applied.knownDurableDecree();
    }

    @Override
    public long publishedLoadId() {
        return applied.publishedLoadId();
    }

    @Override
    public long lastWriteMs() {
        return applied.lastWriteMs();
    }

    @Override
    public long epoch() {
        return applied.epoch();
    }

    @Override
    public WriteHistory history() {
        return historyState.get();
    }

    @Override
    public ServingPeriods servingPeriods() {
        return periods.get();
    }

    @Override
    public List<GenerationInfo> generations() {
        long now = generations.current().id();
        List<GenerationInfo> infos = new ArrayList<>();
        for (long id : generations.ids()) {
            infos.add(new GenerationInfo(id, id == now, id == now ? applied.writesSinceSwitch() : 0));
        }
        return infos;
    }

    @Override
    public ServingOrder servingOrder() {
        return generations.order();
    }

    @Override
    public boolean isEmptyGeneration(long id) {
        try {
            return generations.isEmpty(id);
        } catch (RocksDBException e) {
            throw database.failure("the files of generation " + id + " cannot be listed", e);
        }
    }

    @Override
    public ExpirySurvey surveyExpiry(long id, Predicate<byte[]> hasExpired, long bytesMax) {
        try (Pin<Family> pin = generations.tryPinReplaced(id)) {
            return pin == null ? ExpirySurvey.NONE : survey(pin.get(), hasExpired, bytesMax);
        }
    }

    /** A long run of deletes or an unreadable block only ends the sample, so that a damaged generation hides no other from the operator. */
    private static ExpirySurvey survey(Family family, Predicate<byte[]> hasExpired, long bytesMax) {
        long rows = 0;
        long expired = 0;
        try (ReadOptions options = new ReadOptions();
                RocksIterator row = family.database()
                        .db()
                        .newIterator(
                                family.handle(),
                                options.setFillCache(false).setMaxSkippableInternalKeys(SKIPPED_DELETES_MAX))) {
            long bytes = 0;
            for (row.seekToFirst(); row.isValid() && bytes < bytesMax; row.next()) {
                byte[] value = row.value();
                bytes += ROW_COST_BYTES + row.key().length + value.length;
                if (!Tombstone.matches(value)) {
                    rows++;
                    expired += hasExpired.test(value) ? 1 : 0;
                }
            }
        }
        return new ExpirySurvey(rows, expired);
    }

    @Override
    public GuardedWrites guardedWrites() {
        return applied.guardedWrites();
    }
}
