package dev.sluice.replica.engine;

import dev.sluice.replica.engine.Generation.Family;
import dev.sluice.replica.engine.NativeRefCount.Pin;
import dev.sluice.replica.engine.RocksDatabase.Fact;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.LongConsumer;
import org.rocksdb.RocksDBException;

/**
 * Runs the work of {@link Ingestion} that precedes a publish, concurrently with the mutations of its engine.
 *
 * @param publishing excludes the publish itself and RocksDB checkpoints
 */
record PublishPreparation(
        Path directory, Engine engine, Generations generations, NativeRefCount<OpenEngine> parts, Lock publishing) {
    private interface Work {
        boolean run(Ingestion ingestion) throws RocksDBException;
    }

    private interface LockedWork {
        boolean run() throws RocksDBException;
    }

    /** See {@link EngineStaging#stagePublish}. */
    boolean stage(Publish publish, List<Path> staged, LongConsumer reserve) {
        return whileOpen(publish, ingestion -> ifUnpublished(publish, () -> ingestion.stage(publish, staged, reserve)));
    }

    /** See {@link EngineStaging#preparePublish}. */
    void prepare(Publish publish, List<Path> staged) {
        whileOpen(publish, ingestion -> {
            boolean fillsLevel0 = ifUnpublished(publish, () -> ingestion.prepare(publish, staged));
            // Flush last, because an ingest blocks writes while it flushes the rows written since.
            if (isUnpublished(publish) && wouldFlush(publish)) {
                engine.flush();
            }
            return fillsLevel0 && ifUnpublished(publish, () -> ingestion.liftStallLimits(publish));
        });
    }

    /** See {@link EngineStaging#discardPrepared}. */
    void discard() {
        try (Pin<OpenEngine> open = parts.tryPin()) {
            if (open == null) {
                return; // opening the engine discards it
            }
            publishing.lock();
            try {
                open.get().ingestion().discard();
            } finally {
                publishing.unlock();
            }
        } catch (RocksDBException | IOException e) {
            throw RocksEngine.failure(directory, "the files of an unpublished load cannot be deleted", e);
        }
    }

    private boolean wouldFlush(Publish publish) throws RocksDBException {
        try (Pin<Family> current = generations.pinCurrent()) {
            boolean ingestsIntoCurrent = publish.mode() == LoadMode.MERGE || publish.mode() == LoadMode.BEHIND;
            return (ingestsIntoCurrent && current.get().hasUnflushedRows())
                    || current.get().database().readPersisted(Fact.PUBLISHED_LOAD) != engine.publishedLoadId();
        }
    }

    private boolean isUnpublished(Publish publish) {
        return publish.loadId() > engine.publishedLoadId();
    }

    /** Checks under the lock, because files created after the publish would only waste space. */
    private boolean ifUnpublished(Publish publish, LockedWork work) throws RocksDBException {
        publishing.lock();
        try {
            return isUnpublished(publish) && work.run();
        } finally {
            publishing.unlock();
        }
    }

    private boolean whileOpen(Publish publish, Work work) {
        try (Pin<OpenEngine> open = parts.pin()) {
            return work.run(open.get().ingestion());
        } catch (RocksDBException e) {
            throw RocksEngine.failure(directory, "load " + publish.loadId() + " cannot be prepared", e);
        }
    }
}
