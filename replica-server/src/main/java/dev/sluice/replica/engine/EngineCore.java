package dev.sluice.replica.engine;

import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import dev.sluice.replica.engine.Generation.Family;
import dev.sluice.replica.engine.NativeRefCount.Pin;
import dev.sluice.replica.engine.RocksDatabase.Fact;
import dev.sluice.replica.history.HistoryStore;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.rocksdb.RocksDBException;

/**
 * Assembles the owners of a {@link RocksEngine}'s state for its roles. No field gives access to a native handle without a pin: see {@link
 * OpenEngine} and {@link Generation}.
 */
final class EngineCore {
    final Path directory;
    final Supplier<RocksSettings> settings;
    final StepListener steps;
    final Generations generations;
    final Supplier<WriteHistory> historyState;
    final Supplier<ServingPeriods> periods;
    final AppliedState applied;
    final LongAdder loadRows;
    final ExpiryBound expiries;
    /** The generations are closed only after its last pin. */
    final NativeRefCount<OpenEngine> parts;

    /** Held by a publish, its preparation and a checkpoint. A checkpoint must not contain an ingest without its published load id. */
    final ReentrantLock publishing = new ReentrantLock();

    /** Set only by {@link RocksCompaction}. */
    volatile CompactionMark lastCompaction;

    /** A stateless implementation of one role of {@link Engine}. */
    interface Role {
        EngineCore core();
    }

    EngineCore(Path directory, RocksDatabase database, Supplier<RocksSettings> settings, StepListener steps)
            throws RocksDBException, IOException {
        this.directory = directory;
        this.settings = settings;
        this.steps = steps;
        loadRows = database.loadRows();
        applied = new AppliedState(database);
        expiries = new ExpiryBound(database.readFirstExpiry());
        lastCompaction = new CompactionMark(database.read(Fact.COMPACTED_FOR), database.read(Fact.COMPACTED_AT));
        generations = new Generations(directory, database, applied.publishedLoadId());
        HistoryStore history = new HistoryStore(database, applied.decree());
        historyState = history::state;
        periods = history::periods;
        KeptWrites keptWrites = new KeptWrites(directory, database, history, generations);
        OpenEngine open = new OpenEngine(
                database,
                history,
                new Ingestion(directory, database, generations, keptWrites, steps),
                new LevelCompaction(directory, database, publishing),
                new SpaceAmplificationSurvey(database),
                new FileVerifier(directory, database));
        parts = new NativeRefCount<>(open, unused -> generations.close(), directory + ": the engine is closed");
        for (long id : generations.ids()) {
            generations.require(id).liftStallLimitsIfCrowded();
        }
        generations.measureMetadata();
    }

    interface Work<R> {
        R run(OpenEngine open) throws RocksDBException, IOException;
    }

    interface WorkOnCurrent<R> {
        R run(OpenEngine open, Family current) throws RocksDBException;
    }

    /** Runs the work under a pin. {@code what} describes its failure. */
    <R> R call(String what, Work<R> work) {
        try (Pin<OpenEngine> pin = parts.pin()) {
            return work.run(pin.get());
        } catch (RocksDBException | IOException e) {
            throw failure(what, e);
        }
    }

    /** Also pins the current generation. */
    <R> R callOnCurrent(String what, WorkOnCurrent<R> work) {
        return call(what, open -> {
            try (Pin<Family> current = generations.pinCurrent()) {
                return work.run(open, current.get());
            }
        });
    }

    EngineException failure(String what, Exception cause) {
        return EngineException.of(directory, what, cause);
    }
}
