package dev.sluice.replica.engine;

import dev.sluice.replica.engine.Generation.Family;
import dev.sluice.replica.engine.NativeRefCount.Pin;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.rocksdb.RocksDBException;

/** Runs the work of {@link Ingestion} that precedes a publish, concurrently with the mutations of its {@link RocksEngine}. */
interface RocksStaging extends EngineStaging, RocksMaintenance {
    @Override
    default Optional<String> findBehindConflict(List<Path> staged) {
        return core().call(
                        "the staged files cannot be read",
                        open -> open.database().allowsBehind()
                                ? FileKeyRange.findOverlap(open.ingestion().rangesOf(staged))
                                : Optional.of(Ingestion.BEHIND_NOT_ALLOWED));
    }

    @Override
    default long preparationProgress() {
        return core().loadRows.sum();
    }

    @Override
    default boolean stagePublish(Publish publish, List<Path> staged, LongConsumer reserve) {
        return whileOpen(
                publish, open -> ifUnpublished(publish, () -> open.ingestion().stage(publish, staged, reserve)));
    }

    @Override
    default void preparePublish(Publish publish, List<Path> staged) {
        whileOpen(publish, open -> {
            boolean fillsLevel0 = ifUnpublished(publish, () -> open.ingestion().prepare(publish, staged));
            // Flush last, because an ingest blocks writes while it flushes the rows written since.
            if (isUnpublished(publish) && wouldFlush(publish)) {
                flush();
            }
            return fillsLevel0 && ifUnpublished(publish, () -> open.ingestion().liftStallLimits(publish));
        });
    }

    @Override
    default Optional<KeptPage> previewKeptWrites(long loadId, byte[] fromKey) {
        return core().call("the writes that load " + loadId + " keeps cannot be read", open -> {
            core().publishing.lock();
            try {
                return open.ingestion().keptWrites().preview(loadId, fromKey);
            } finally {
                core().publishing.unlock();
            }
        });
    }

    @Override
    default void discardPrepared() {
        try (Pin<OpenEngine> open = core().parts.tryPin()) {
            if (open == null) {
                return; // opening the engine discards it
            }
            core().publishing.lock();
            try {
                open.get().ingestion().discard();
            } finally {
                core().publishing.unlock();
            }
        } catch (RocksDBException | IOException e) {
            throw core().failure("the files of an unpublished load cannot be deleted", e);
        }
    }

    private boolean wouldFlush(Publish publish) throws RocksDBException {
        try (Pin<Family> current = core().generations.pinCurrent()) {
            boolean ingestsIntoCurrent = publish.mode() == LoadMode.MERGE || publish.mode() == LoadMode.BEHIND;
            return (ingestsIntoCurrent && current.get().hasUnflushedRows())
                    || !core().applied.isPublishDurable(current.get().database());
        }
    }

    private boolean isUnpublished(Publish publish) {
        return publish.loadId() > core().applied.publishedLoadId();
    }

    /** Checks under the lock, because files created after the publish would only waste space. */
    private boolean ifUnpublished(Publish publish, LockedWork work) throws RocksDBException {
        core().publishing.lock();
        try {
            return isUnpublished(publish) && work.run();
        } finally {
            core().publishing.unlock();
        }
    }

    private boolean whileOpen(Publish publish, EngineCore.Work<Boolean> work) {
        return core().call("load " + publish.loadId() + " cannot be prepared", work);
    }

    interface LockedWork {
        boolean run() throws RocksDBException;
    }
}
