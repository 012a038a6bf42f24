package dev.sluice.integration.simulation;

import dev.sluice.common.Gpid;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.engine.EngineStaging;
import dev.sluice.replica.engine.EngineStatus;
import dev.sluice.replica.engine.EngineWriter;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
    private record ObservedEngine(Engine engine, Gpid gpid, Observer observer)
            implements Engine, EngineWriter, EngineCompaction {
        @Override
        public EngineReader reader() {
            return engine.reader();
        }

        @Override
        public EngineStatus status() {
            return engine.status();
        }

        @Override
        public EngineWriter writer() {
            return this;
        }

        @Override
        public EngineStaging staging() {
            return engine.staging();
        }

        @Override
        public EngineMaintenance maintenance() {
            return engine.maintenance();
        }

        @Override
        public EngineCompaction compaction() {
            return this;
        }

        @Override
        public void markHistory(long decree, long timeMs, HistoryMark mark) {
            engine.writer().markHistory(decree, timeMs, mark);
            observer.onApplied(engine, gpid, decree, List.of(), null);
        }

        @Override
        public void apply(long decree, long timeMs, List<RowChange> rows) {
            engine.writer().apply(decree, timeMs, rows);
            if (engine.status().history().isRecording()) {
                observer.onRecorded(gpid, decree, engine.status().history().clockMs());
            }
            observer.onApplied(engine, gpid, decree, rows, null);
        }

        @Override
        public void publish(long decree, long timeMs, Publish publish, List<Path> stagedFiles) {
            boolean isNews = publish.epoch() > engine.status().epoch();
            WriteHistory history = engine.status().history();
            List<RowChange> kept = history.isPinnedFor(publish.loadId())
                    ? observer.keptBy(gpid, publish, history.pinFromMs(), decree)
                    : List.of();
            engine.writer().publish(decree, timeMs, publish, stagedFiles);
            if (isNews) {
                observer.onMarked(gpid, publish.epoch(), decree);
            }
            observer.onApplied(engine, gpid, decree, kept, publish);
        }

        @Override
        public void expectSortedRows() {
            engine.writer().expectSortedRows();
        }

        @Override
        public void mark(long decree, long epoch) {
            boolean isNews = epoch > engine.status().epoch();
            engine.writer().mark(decree, epoch);
            if (isNews) {
                observer.onMarked(gpid, epoch, decree);
            }
            observer.onApplied(engine, gpid, decree, List.of(), null);
        }

        @Override
        public void compact(int targetLevel, boolean rewritesLast) {
            engine.compaction().compact(targetLevel, rewritesLast);
        }

        @Override
        public Optional<String> findWaste() {
            return engine.compaction().findWaste();
        }

        @Override
        public long compactionBytes(boolean rewritesLast) {
            return engine.compaction().compactionBytes(rewritesLast);
        }

        @Override
        public void recordCompaction(CompactionMark mark) {
            CompactionMark before = engine.compaction().lastCompaction();
            engine.compaction().recordCompaction(mark);
            observer.onCompacted(gpid, before, mark);
        }

        @Override
        public CompactionMark lastCompaction() {
            return engine.compaction().lastCompaction();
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
