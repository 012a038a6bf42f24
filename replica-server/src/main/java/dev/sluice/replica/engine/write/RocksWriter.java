package dev.sluice.replica.engine.write;

import dev.sluice.replica.engine.EngineStatus;
import dev.sluice.replica.engine.EngineWriter;
import dev.sluice.replica.engine.compaction.LevelCompaction;
import dev.sluice.replica.engine.db.AppliedState;
import dev.sluice.replica.engine.db.ExpiryBound;
import dev.sluice.replica.engine.db.Generation;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.db.Generations;
import dev.sluice.replica.engine.db.Guarded;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.db.RocksDatabase;
import dev.sluice.replica.engine.db.RocksDatabase.Fact;
import dev.sluice.replica.engine.db.StepListener;
import dev.sluice.replica.engine.db.StepListener.Step;
import dev.sluice.replica.engine.filter.GenerationFilter;
import dev.sluice.replica.engine.staging.Ingestion;
import dev.sluice.replica.history.EntityExpiry;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.HistoryStore;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.history.WriteLedger;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.Lock;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Applies mutations to an engine, as {@link EngineWriter} specifies. Only this role advances its {@link AppliedState}.
 *
 * <p>An ingest is durable immediately, but the decree and the published load id only after the next flush. After a crash, the publish of an
 * ingested load may therefore be replayed; this is detected by a live file with the inode of a staged file. Earlier writes lost in such a
 * crash are outside the ingested key ranges, because RocksDB flushes overlapping ones before it ingests. Replaying them after the ingest
 * therefore gives the same result.
 */
public final class RocksWriter implements EngineWriter {
    private final Guarded<Parts> parts;
    private final Path directory;
    private final Generations generations;
    private final AppliedState applied;
    private final ExpiryBound expiries;
    private final EngineStatus status;
    private final Lock publishing;
    private final StepListener steps;

    /** The dependencies that are valid only while the engine is open. */
    public record Parts(
            RocksDatabase database, HistoryStore history, Ingestion ingestion, LevelCompaction compaction) {}

    public RocksWriter(
            Guarded<Parts> parts,
            Path directory,
            Generations generations,
            AppliedState applied,
            ExpiryBound expiries,
            EngineStatus status,
            Lock publishing,
            StepListener steps) {
        this.parts = parts;
        this.directory = directory;
        this.generations = generations;
        this.applied = applied;
        this.expiries = expiries;
        this.status = status;
        this.publishing = publishing;
        this.steps = steps;
    }

    @Override
    public void expectSortedRows() {
        try (Pin<Family> target = generations.pinCurrent()) {
            target.get().holdStallLimits();
        } catch (RocksDBException e) {
            throw parts.failure("the write stall limits cannot be lifted", e);
        }
    }

    @Override
    public void apply(long decree, long timeMs, List<RowChange> rows) {
        requireNext(decree);
        try (Pin<Parts> pin = parts.pin();
                Pin<Family> target = generations.pinCurrent();
                GenerationFilter.Arrival arrival =
                        target.get().generation().filter().beginArrival();
                WriteBatch batch = new WriteBatch()) {
            RocksDatabase database = pin.get().database();
            add(batch, target.get(), arrival, rows);
            expiries.onWritten(rows);
            database.putDecree(batch, decree, expiries.first());

            long writes = applied.writesSinceSwitch()
                    + EntityExpiry.clientWrites(rows).size();
            long writeMs = status.servingPeriods().writeTimeMs(timeMs, status.history());
            boolean counts = countsWrites(target.get().generation());
            if (counts) {
                database.put(batch, Fact.WRITES_SINCE_SWITCH, writes);
            }
            boolean isNewest = !rows.isEmpty() && writeMs > applied.lastWriteMs();
            if (isNewest) {
                database.put(batch, Fact.LAST_WRITE, writeMs);
            }
            GuardedWrites guarded = applied.guardedWrites().after(rows, timeMs, status.history());
            if (!guarded.equals(applied.guardedWrites())) {
                database.put(batch, guarded);
            }
            if (status.history().isRecording() && !rows.isEmpty()) {
                pin.get().history().writeRows(batch, decree, timeMs, rows);
            } else {
                database.writeWithoutWaiting(batch);
            }
            if (counts) {
                applied.setWritesSinceSwitch(writes);
            }
            if (isNewest) {
                applied.setLastWriteMs(writeMs);
            }
            applied.setGuardedWrites(guarded);
            pin.get().ingestion().onWritten(rows);
            applied.onApplied(decree);
            steps.reached(Step.APPLIED);
        } catch (RocksDBException e) {
            throw parts.failure("decree " + decree + " cannot be applied", e);
        }
    }

    @Override
    public void mark(long decree, long newEpoch) {
        requireNext(decree);
        try (Pin<Parts> pin = parts.pin();
                WriteBatch batch = new WriteBatch()) {
            RocksDatabase database = pin.get().database();
            long last = Math.max(applied.epoch(), newEpoch);
            database.putDecree(batch, decree, expiries.first());
            database.put(batch, Fact.EPOCH, last);
            database.writeWithoutWaiting(batch);
            applied.onMarked(decree, last);
            steps.reached(Step.APPLIED);
        } catch (RocksDBException e) {
            throw parts.failure("epoch " + newEpoch + " cannot be marked at decree " + decree, e);
        }
    }

    @Override
    public void markHistory(long decree, long timeMs, HistoryMark mark) {
        requireNext(decree);
        try (Pin<Parts> pin = parts.pin();
                WriteBatch batch = new WriteBatch()) {
            RocksDatabase database = pin.get().database();
            database.putDecree(batch, decree, expiries.first());
            WriteHistory next = status.history().after(mark, timeMs);
            pin.get().history().writeMark(batch, next, ServingPeriods.after(mark, status, next));
            applied.onApplied(decree);
            steps.reached(Step.APPLIED);
        } catch (RocksDBException e) {
            throw parts.failure("the write history cannot be changed at decree " + decree, e);
        }
    }

    @Override
    public void publish(long decree, long timeMs, Publish publish, List<Path> staged) {
        requireNext(decree);
        try (Pin<Parts> pin = parts.pin();
                WriteBatch batch = new WriteBatch()) {
            RocksDatabase database = pin.get().database();
            Ingestion ingestion = pin.get().ingestion();
            HistoryStore history = pin.get().history();
            publishing.lock();
            try {
                Generation next = generations.current();
                long writes = applied.writesSinceSwitch();
                ServingOrder order = generations.order();
                WriteHistory recorded = history.state();
                ServingPeriods served = history.periods();
                long loadedExpiry = expiries.first();
                GuardedWrites guarded = applied.guardedWrites();
                List<RowChange> lastWrites = List.of();
                if (publish.loadId() > applied.publishedLoadId()) {
                    guarded = guarded.after(publish, recorded);
                    if (!guarded.equals(applied.guardedWrites())) {
                        database.put(batch, guarded);
                    }
                    loadedExpiry = expiries.of(publish, staged);
                    expiries.lower(loadedExpiry);
                    if (!publish.isRestore() && (countsWrites(next) || publish.keepsLedger())) {
                        writes += ingestion.rowsAdded(publish, staged);
                        database.put(batch, Fact.WRITES_SINCE_SWITCH, writes);
                    }
                    if (!applied.isPublishDurable(database)) {
                        // Otherwise a crash could replay the previous load on top of this one.
                        database.flush();
                    }
                    Ingestion.Result result = ingestion.ingestIfNeeded(publish, staged);
                    next = result.generation();
                    loadedExpiry = Math.min(loadedExpiry, result.firstKeptExpiry());
                    expiries.lower(loadedExpiry);
                    lastWrites = result.lastWrites();
                    generations.startFiltering(database, batch, applied.publishedLoadId());
                    recorded = recorded.after(
                            publish,
                            timeMs,
                            status.lastWriteMs(),
                            generations.current().id(),
                            next.id());
                    if (!recorded.equals(history.state())) {
                        database.put(batch, recorded);
                    }
                    served = ServingPeriods.after(
                            publish,
                            status,
                            new ServingPeriods.PublishResult(
                                    recorded, next.id(), writes - applied.writesSinceSwitch(), result.keptWrites()));
                    database.put(batch, served);
                    order = order.after(
                            publish, generations.ids(), generations.current().id(), next.id());
                    database.put(batch, order, publish.loadId());
                    database.put(batch, Fact.PUBLISHED_LOAD, publish.loadId());
                    database.put(batch, Fact.EPOCH, Math.max(applied.epoch(), publish.epoch()));
                    if (next.id() != generations.current().id()) {
                        database.put(batch, Fact.GENERATION, next.id());
                        database.put(batch, Fact.WRITES_SINCE_SWITCH, 0);
                    }
                }
                long firstExpiry = next.id() == generations.current().id() ? expiries.first() : loadedExpiry;
                database.putDecree(batch, decree, firstExpiry);
                try (Pin<Family> target = next.pin();
                        GenerationFilter.Arrival arrival = next.filter().beginArrival()) {
                    add(batch, target.get(), arrival, lastWrites);
                    database.write(batch);
                }
                expiries.raise(firstExpiry);
                applied.setWritesSinceSwitch(writes);
                applied.setGuardedWrites(guarded);
                generations.setOrder(order);
                history.onWritten(recorded, served);
                if (next.id() != generations.current().id()) {
                    switchTo(pin.get(), next);
                }
                applied.onPublished(decree, publish);
                steps.reached(Step.TOKEN_WRITTEN);
            } finally {
                publishing.unlock();
            }
        } catch (RocksDBException e) {
            throw parts.failure("load " + publish.loadId() + " cannot be published at decree " + decree, e);
        }
    }

    private void switchTo(Parts open, Generation next) {
        applied.setWritesSinceSwitch(0);
        generations.switchTo(next);
        open.ingestion().onSwitched();
        open.compaction().cancel(); // it works on a generation that is no longer current
    }

    /** Without a ledger, the write count matters only for a rollback, which is impossible before the first generation switch. */
    private boolean countsWrites(Generation target) {
        return status.servingPeriods() instanceof WriteLedger
                || target.id() != 0
                || generations.ids().size() > 1;
    }

    private void requireNext(long decree) {
        if (decree != applied.decree() + 1) {
            throw new IllegalArgumentException(
                    directory + ": cannot apply decree " + decree + ", expected " + (applied.decree() + 1));
        }
    }

    private static void add(WriteBatch batch, Family target, GenerationFilter.Arrival arrival, List<RowChange> rows)
            throws RocksDBException {
        for (RowChange row : rows) {
            if (EntityExpiry.isMarker(row)) {
                continue;
            }
            byte[] value = target.database().storedValueOf(row);
            if (value == null) {
                batch.delete(target.handle(), row.key());
            } else {
                arrival.add(row.key());
                batch.put(target.handle(), row.key(), value);
            }
        }
    }
}
