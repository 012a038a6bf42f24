package dev.sluice.integration.simulation;

import dev.sluice.common.Gpid;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import dev.sluice.replica.engine.EngineDigest;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.StoredFile;
import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** An engine factory decorator that reports every applied mutation to an observer. */
record ObservedEngines(EngineFactory engines, Observer observer) implements EngineFactory {
    /** Notified after an engine applies a change. */
    interface Observer {
        void onApplied(Engine engine, Gpid gpid, long decree, List<RowChange> rows, @Nullable Publish publish);

        /** Called after an engine applies rows while it records them, with their time on the partition's clock. */
        default void onRecorded(Gpid gpid, long decree, long timeMs) {}

        /** Returns the expected states of the client-written keys after a publish that keeps the writes since that time. */
        default List<RowChange> keptBy(Gpid gpid, Publish publish, long fromMs, long decree) {
            return List.of();
        }

        /** Called after an engine marks an epoch. */
        default void onMarked(Gpid gpid, long epoch, long decree) {}

        /** Called after an engine records a compaction mark, replacing the previous one. */
        default void onCompacted(Gpid gpid, CompactionMark before, CompactionMark noted) {}
    }

    @Override
    public Engine open(Path directory, boolean allowsBehind) {
        Engine engine = engines.open(directory, allowsBehind);
        if (!directory.endsWith("engine")) {
            return engine; // the copy of a kept epoch has decrees of its own
        }
        Gpid gpid = gpid(Objects.requireNonNull(
                        Objects.requireNonNull(directory.getParent()).getFileName())
                .toString());
        return new ObservedEngine(engine, gpid, observer);
    }

    private static Gpid gpid(String name) {
        int dot = name.indexOf('.');
        return new Gpid(Integer.parseInt(name.substring(0, dot)), Integer.parseInt(name.substring(dot + 1)));
    }

    @Override
    public void close() {
        engines.close();
    }

    /** Delegates explicitly instead of through a reflective proxy, because this is a hot path. */
    private record ObservedEngine(Engine engine, Gpid gpid, Observer observer) implements Engine {
        @Override
        public void markHistory(long decree, long timeMs, HistoryMark mark) {
            engine.markHistory(decree, timeMs, mark);
            observer.onApplied(engine, gpid, decree, List.of(), null);
        }

        @Override
        public WriteHistory history() {
            return engine.history();
        }

        @Override
        public ServingPeriods servingPeriods() {
            return engine.servingPeriods();
        }

        @Override
        public EngineDigest historyDigest() {
            return engine.historyDigest();
        }

        @Override
        public void apply(long decree, long timeMs, List<RowChange> rows) {
            engine.apply(decree, timeMs, rows);
            if (engine.history().isRecording()) {
                observer.onRecorded(gpid, decree, engine.history().clockMs());
            }
            observer.onApplied(engine, gpid, decree, rows, null);
        }

        @Override
        public void publish(long decree, long timeMs, Publish publish, List<Path> stagedFiles) {
            boolean isNews = publish.epoch() > engine.epoch();
            WriteHistory history = engine.history();
            List<RowChange> kept = history.isPinnedFor(publish.loadId())
                    ? observer.keptBy(gpid, publish, history.pinFromMs(), decree)
                    : List.of();
            engine.publish(decree, timeMs, publish, stagedFiles);
            if (isNews) {
                observer.onMarked(gpid, publish.epoch(), decree);
            }
            observer.onApplied(engine, gpid, decree, kept, publish);
        }

        @Override
        public List<StoredFile> storedFiles() {
            return engine.storedFiles();
        }

        @Override
        public void verify(Path file) {
            engine.verify(file);
        }

        @Override
        public Optional<EngineException> findBackgroundDamage() {
            return engine.findBackgroundDamage();
        }

        @Override
        public void expectSortedRows() {
            engine.expectSortedRows();
        }

        @Override
        public void mark(long decree, long epoch) {
            boolean isNews = epoch > engine.epoch();
            engine.mark(decree, epoch);
            if (isNews) {
                observer.onMarked(gpid, epoch, decree);
            }
            observer.onApplied(engine, gpid, decree, List.of(), null);
        }

        @Override
        public long epoch() {
            return engine.epoch();
        }

        @Override
        public long appliedDecree() {
            return engine.appliedDecree();
        }

        @Override
        public long durableDecree() {
            return engine.durableDecree();
        }

        @Override
        public long publishedLoadId() {
            return engine.publishedLoadId();
        }

        @Override
        public GuardedWrites guardedWrites() {
            return engine.guardedWrites();
        }

        @Override
        public long lastWriteMs() {
            return engine.lastWriteMs();
        }

        @Override
        public int removeExpired(List<byte[]> keys, int expiryNow) {
            return engine.removeExpired(keys, expiryNow);
        }

        @Override
        public long flush() {
            return engine.flush();
        }

        @Override
        public boolean stagePublish(Publish publish, List<Path> stagedFiles, LongConsumer reserve) {
            return engine.stagePublish(publish, stagedFiles, reserve);
        }

        @Override
        public void discardPrepared() {
            engine.discardPrepared();
        }

        @Override
        public void preparePublish(Publish publish, List<Path> stagedFiles) {
            engine.preparePublish(publish, stagedFiles);
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return engine.get(key);
        }

        @Override
        public byte @Nullable [] getFromMemory(byte[] key) {
            return engine.getFromMemory(key);
        }

        @Override
        public EngineSnapshot snapshot() {
            return engine.snapshot();
        }

        @Override
        public long checkpoint(Path directory) {
            return engine.checkpoint(directory);
        }

        @Override
        public Optional<String> findBehindConflict(List<Path> stagedFiles) {
            return engine.findBehindConflict(stagedFiles);
        }

        @Override
        public List<GenerationInfo> generations() {
            return engine.generations();
        }

        @Override
        public ServingOrder servingOrder() {
            return engine.servingOrder();
        }

        @Override
        public boolean dropGeneration(long id) {
            return engine.dropGeneration(id);
        }

        @Override
        public void compact(int targetLevel, boolean rewritesLast) {
            engine.compact(targetLevel, rewritesLast);
        }

        @Override
        public Optional<String> findWaste() {
            return engine.findWaste();
        }

        @Override
        public long compactionBytes(boolean rewritesLast) {
            return engine.compactionBytes(rewritesLast);
        }

        @Override
        public void recordCompaction(CompactionMark mark) {
            CompactionMark before = engine.lastCompaction();
            engine.recordCompaction(mark);
            observer.onCompacted(gpid, before, mark);
        }

        @Override
        public CompactionMark lastCompaction() {
            return engine.lastCompaction();
        }

        @Override
        public void close() {
            engine.close();
        }

        @Override
        public boolean awaitClosed(long timeoutMs) throws InterruptedException {
            return engine.awaitClosed(timeoutMs);
        }
    }
}
