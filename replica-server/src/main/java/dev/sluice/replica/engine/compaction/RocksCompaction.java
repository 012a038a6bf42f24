package dev.sluice.replica.engine.compaction;

import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.engine.db.Generation;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.db.Generations;
import dev.sluice.replica.engine.db.Guarded;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.db.RocksDatabase;
import dev.sluice.replica.engine.db.RocksDatabase.Fact;
import java.nio.file.Path;
import java.util.Optional;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** Compacts the current generation of an engine. */
public final class RocksCompaction implements EngineCompaction {
    private final Guarded<Parts> parts;
    private final Path directory;
    private final Generations generations;
    private final Runnable flush;
    private volatile CompactionMark lastCompaction;

    /** The dependencies that are valid only while the engine is open. */
    public record Parts(RocksDatabase database, LevelCompaction compaction, SpaceAmplificationSurvey waste) {}

    public RocksCompaction(
            Guarded<Parts> parts,
            Path directory,
            Generations generations,
            Runnable flush,
            CompactionMark lastCompaction) {
        this.parts = parts;
        this.directory = directory;
        this.generations = generations;
        this.flush = flush;
        this.lastCompaction = lastCompaction;
    }

    @Override
    public void compact(int targetLevel, boolean rewritesLast) {
        try (Pin<Parts> pin = parts.pin();
                Pin<Family> current = generations.pinCurrent()) {
            Family family = current.get();
            Generation target = family.generation();
            long expiredBytes = target.expiredBytes();
            flush.run();
            // While one level is rewritten, level 0 may fill with what clients write meanwhile.
            family.holdStallLimits();
            try {
                pin.get()
                        .compaction()
                        .compact(family, () -> target == generations.current(), targetLevel, rewritesLast);
            } finally {
                family.releaseStallLimits();
            }
            if (target != generations.current()) {
                throw LevelCompaction.notCurrent(directory, target);
            }
            target.addExpiredBytes(-expiredBytes);
            target.filter().deadRanges().clear();
            target.filter().saveIfDue(family);
            generations.measureMetadata();
        } catch (RocksDBException e) {
            throw parts.failure("the engine cannot be compacted", e);
        }
    }

    @Override
    public Optional<String> findWaste() {
        generations.measureMetadata();
        return parts.callOnCurrent(
                generations,
                "the engine's files cannot be examined",
                (open, current) ->
                        open.waste().findWaste(current).or(open.database().unpartitioned()::findReasonToRewrite));
    }

    @Override
    public long compactionBytes(boolean rewritesLast) {
        return parts.callOnCurrent(
                generations,
                "the size of the engine's files cannot be read",
                (open, current) -> open.compaction().bytes(current, rewritesLast));
    }

    @Override
    public void recordCompaction(CompactionMark mark) {
        try (Pin<Parts> pin = parts.pin();
                WriteBatch batch = new WriteBatch()) {
            RocksDatabase database = pin.get().database();
            database.put(batch, Fact.COMPACTED_FOR, mark.trigger());
            database.put(batch, Fact.COMPACTED_AT, mark.finishedAtSeconds());
            database.write(batch);
            database.flush();
            lastCompaction = mark;
        } catch (RocksDBException e) {
            throw parts.failure("the completed compaction cannot be recorded", e);
        }
    }

    @Override
    public CompactionMark lastCompaction() {
        return lastCompaction;
    }
}
