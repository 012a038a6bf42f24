package dev.sluice.replica.engine.staging;

import dev.sluice.bulkload.table.TableMetadata;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineStaging;
import dev.sluice.replica.engine.EngineStaging.Backlog;
import dev.sluice.replica.engine.db.ExpiryBound;
import dev.sluice.replica.engine.db.Generations;
import dev.sluice.replica.engine.db.RocksDatabase;
import dev.sluice.replica.engine.db.RocksSettings;
import dev.sluice.replica.history.AscendingSeeker;
import dev.sluice.replica.history.EntityExpiry;
import dev.sluice.replica.history.HistoryCursor;
import dev.sluice.replica.history.HistoryStore;
import dev.sluice.replica.history.RecordedWrite;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.StoredRows;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.history.WriteLedger;
import dev.sluice.replica.history.WriteReplay;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Exports the writes that a publish keeps from the history to SST files, with real tombstones. It works in rounds while clients write,
 * so that the publish itself exports only the last few. Exporting a write again is harmless, so after a failure or a crash the export
 * starts over. Not thread-safe.
 */
public final class KeptWrites {
    /** Bounds a preparation if clients write as fast as it exports. */
    private static final int ROUNDS_MAX = 6;

    /** Unexported writes up to this size are not worth another round. */
    private static final long SMALL_ROUND_BYTES = 256 << 10;

    /** A staged load lets the export grow by this fraction between rounds, so rounds are few however long it is held. */
    private static final int GROWTH_DIVISOR = 8;

    /** Up to this size, the last writes are held in memory instead of a file. */
    private static final long MEMORY_BYTES_MAX = 4 << 20;

    private static final int READS_BETWEEN_PAUSES = 64;

    private final FileSystem files = new LocalFileSystem();
    private final Path directory;
    private final RocksDatabase database;
    private final HistoryStore history;
    private final Generations generations;
    /** At most the size of a memtable. Each step writes one file, so this also bounds a step's duration. */
    private final long fileBytesMax;

    /** The files that have not been taken yet; later ones win. */
    private final List<Path> exported = new ArrayList<>();

    /** The load whose kept writes are exported; 0 before the first round. */
    private long loadId;

    private @Nullable Publish preparing;
    private long fromMs;

    /** The periods at the start of the export. A format upgrade changes their type and the replay rule, which makes the export stale. */
    private ServingPeriods periods = ServingPeriods.none();

    private HistoryStore.Cut exportedThrough = HistoryStore.Cut.START;
    private @Nullable Round round;

    /** For other threads; null before the first round has ended. */
    private volatile @Nullable Coverage coverage;

    private volatile boolean hasFailed;

    /** @param slackBytes so many further writes need no round */
    private record Coverage(long loadId, int rounds, long writtenBytes, long slackBytes) {}

    /** Does nothing outside {@link #stage}. */
    private Runnable pause = () -> {};

    /** The rounds through this decree have neither deleted an entity nor changed its expiry. */
    private long plainThroughDecree;

    private boolean hasOperations;
    private boolean hasLostLead;

    /** True within {@link #prepare}. */
    private boolean isFinal;

    private int reads;
    private int rounds;
    private long exportedBytes;
    /** {@link HistoryStore#writtenBytes} at the end of the first round. */
    private long writtenBytesAtStart;

    private int fileCount;

    /** The number of exported writes. */
    private long writeCount;

    private ExpiryBound expiries = new ExpiryBound(TableMetadata.NO_EXPIRY);

    /** The staged files, and the key ranges of those that have rows. */
    private List<Path> staged = List.of();

    private final Map<Path, FileKeyRange> stagedRanges = new LinkedHashMap<>();
    private boolean mayStagedExpire;

    /** The files in which the rounds have summarized the history of busy entities, oldest first. */
    private final Map<Path, FileKeyRange> summaries = new LinkedHashMap<>();

    /**
     * A round in progress.
     *
     * @param nextKey the first key that is not exported yet
     * @param diskBytes the estimated size of the files that are still to be written
     * @param exportedBefore {@code exportedBytes} at its start
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Round(HistoryStore.Cut through, byte[] nextKey, long diskBytes, long exportedBefore) {}

    /**
     * The kept writes that the target of a publish still lacks: first {@code files}, then {@code lastWrites}.
     *
     * @param count the writes of all rounds. A key that was written in several rounds counts in each
     * @param firstExpiry no row of any round expires earlier
     */
    public record Rest(List<Path> files, List<RowChange> lastWrites, long count, long firstExpiry) {
        static final Rest NONE = new Rest(List.of(), List.of(), 0, TableMetadata.NO_EXPIRY);
    }

    KeptWrites(Path engineDirectory, RocksDatabase database, HistoryStore history, Generations generations)
            throws IOException {
        this.generations = generations;
        this.directory = engineDirectory.resolve("kept-writes");
        this.database = database;
        this.history = history;
        fileBytesMax = Math.min(RocksSettings.TARGET_FILE_BYTES, database.writeBufferBytes());
        files.deleteTree(directory);
    }

    /** True if the publish of that load keeps writes. */
    boolean appliesToLoad(long ofLoadId) {
        return history.state().isPinnedFor(ofLoadId);
    }

    /** True if writes were exported that the publish of that load would not keep. */
    boolean isStaleFor(long ofLoadId) {
        WriteHistory state = history.state();
        return loadId != 0
                && (loadId != ofLoadId
                        || !state.isPinnedFor(loadId)
                        || state.pinFromMs() != fromMs
                        || history.periods().isTracked() != periods.isTracked()
                        || (history.periods() instanceof WriteLedger) != (periods instanceof WriteLedger));
    }

    /**
     * Exports the next file if an export is due, and returns true if another file must follow. First passes the disk space for the rest of
     * the round to {@code reserve}.
     */
    boolean stage(Publish publish, List<Path> stagedFiles, LongConsumer reserve, Runnable mayWait)
            throws RocksDBException, IOException {
        boolean isComplete = false;
        pause = mayWait;
        try {
            begin(publish, stagedFiles);
            if (isDue()) {
                Round current = round;
                reserve.accept(current == null ? estimateNextRound() : current.diskBytes());
                exportFile(publish, true);
            }
            // An export that is behind after a round no longer pauses.
            hasLostLead = isDue() && (hasLostLead || round == null);
            isComplete = true;
            return round != null || (rounds < ROUNDS_MAX && isDue());
        } finally {
            pause = () -> {};
            hasFailed = !isComplete;
        }
    }

    /** Thread-safe. */
    Optional<Backlog> findBacklog() {
        WriteHistory state = history.state();
        Coverage covered = coverage;
        long writtenBytes = history.writtenBytes();
        if (hasFailed || state.pinLoadId() == 0) {
            return Optional.empty();
        }
        if (covered == null || covered.loadId != state.pinLoadId()) {
            return Optional.of(new Backlog(0, history.pinnedBytes(), writtenBytes));
        }
        long bytes = writtenBytes - covered.writtenBytes;
        return bytes > covered.slackBytes
                ? Optional.of(new Backlog(covered.rounds, bytes, writtenBytes))
                : Optional.empty();
    }

    /** An export pauses only while so few writes arrive that they will need no further round. */
    private void onRead(Batch output) {
        database.loadRows().increment();
        Round current = round;
        if (current != null && !hasLostLead && ++reads % READS_BETWEEN_PAUSES == 0) {
            long arrived = history.writtenBytes() - current.through().writtenBytes();
            hasLostLead = arrived
                    > SMALL_ROUND_BYTES + (exportedBytes - current.exportedBefore() + output.bytes) / GROWTH_DIVISOR;
            pause.run();
        }
    }

    private boolean isDue() {
        return rounds == 0 || round != null || unexportedBytes() > slackBytes();
    }

    private long slackBytes() {
        // Overwritten values count too: the export of a few counters never grows, but each round adds a file and a
        // segment.
        long coveredBytes = Math.max(exportedBytes, exportedThrough.writtenBytes() - writtenBytesAtStart);
        return isFinal ? SMALL_ROUND_BYTES : Math.max(SMALL_ROUND_BYTES, coveredBytes / GROWTH_DIVISOR);
    }

    /** Exports until few writes are left. */
    void prepare(Publish publish, List<Path> stagedFiles) throws RocksDBException, IOException {
        try {
            begin(publish, stagedFiles);
            isFinal = true;
            finishRound(publish, true);
            for (int i = 0; i < ROUNDS_MAX && isDue(); i++) {
                exportFile(publish, true);
                finishRound(publish, true);
            }
        } finally {
            isFinal = false;
        }
    }

    /**
     * Runs the last round. In a {@code replace}, a small one needs no file, which keeps the publish short. The other modes must ingest all
     * writes at once: readers see a merge immediately, and after a crash a rollback is replayed on its own result.
     */
    Rest finish(Publish publish, List<Path> stagedFiles) throws RocksDBException, IOException {
        try {
            if (!appliesToLoad(publish.loadId())) {
                return Rest.NONE;
            }
            begin(publish, stagedFiles);
            finishRound(publish, true);
            if (publish.mode() == LoadMode.REPLACE) {
                Batch last = new Batch(MEMORY_BYTES_MAX, null);
                Progress progress = replay(publish, exportedThrough.decree(), Long.MAX_VALUE, new byte[0], last, null);
                if (progress.nextKey() == null) {
                    return new Rest(files(), last.changes, writeCount + progress.writes(), expiries.first());
                }
            }
            exportFile(publish, false);
            finishRound(publish, false);
            return new Rest(files(), List.of(), writeCount, expiries.first());
        } finally {
            restart(); // if the publish fails, its next attempt exports everything again
        }
    }

    private void finishRound(Publish publish, boolean summarizes) throws RocksDBException, IOException {
        while (round != null) {
            exportFile(publish, summarizes);
        }
    }

    private long unexportedBytes() {
        return history.writtenBytes() - exportedThrough.writtenBytes();
    }

    private long estimateNextRound() {
        return rounds == 0 ? history.estimateBytesSince(fromMs) : unexportedBytes();
    }

    /** Writes the next file of the round in progress, or the first of a new round. */
    private void exportFile(Publish publish, boolean summarizes) throws RocksDBException, IOException {
        Round current = round;
        if (current == null) {
            current = new Round(history.cut(), new byte[0], estimateNextRound(), exportedBytes);
            round = current;
        }
        files.createDirectories(directory);
        Path file = directory.resolve(String.format(Locale.ROOT, "%06d.sst", fileCount));
        Path summaryFile = directory.resolve(String.format(Locale.ROOT, "%06d.summaries", summaries.size()));
        try (SstOutput output = new SstOutput(database, file);
                SstOutput summaryOutput = new SstOutput(database, summaryFile)) {
            Batch batch = new Batch(fileBytesMax, output);
            Progress progress = replay(
                    publish,
                    exportedThrough.decree(),
                    current.through().decree(),
                    current.nextKey(),
                    batch,
                    summarizes ? row -> write(summaryOutput, row.key(), row.value()) : null);
            long diskBytes = output.finish().isPresent() ? Files.size(file) : 0;
            if (summaryOutput.finish().isPresent()) {
                summaries.put(
                        summaryFile,
                        FileKeyRange.ofFile(summaryFile, database.fileOptions(summaryFile))
                                .orElseThrow());
            }
            writeCount += progress.writes();
            if (diskBytes > 0) {
                exported.add(file);
                exportedBytes += batch.bytes;
                fileCount++;
            }
            if (progress.nextKey() != null) {
                round = new Round(
                        current.through(),
                        progress.nextKey(),
                        Math.max(0, current.diskBytes() - diskBytes),
                        current.exportedBefore());
                return;
            }
        }
        exportedThrough = current.through();
        plainThroughDecree = hasOperations ? plainThroughDecree : exportedThrough.decree();
        round = null;
        if (rounds++ == 0) {
            writtenBytesAtStart = exportedThrough.writtenBytes();
        }
        coverage = new Coverage(loadId, rounds, exportedThrough.writtenBytes(), slackBytes());
    }

    /** How far a replay came; {@code nextKey} is null if it is complete. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Progress(byte @Nullable [] nextKey, long writes) {}

    /** Replays the segments that begin after {@code afterDecree}, and at or before {@code throughDecree}. */
    private Progress replay(
            Publish publish,
            long afterDecree,
            long throughDecree,
            byte[] firstKey,
            Batch output,
            @Nullable Consumer<RowChange> newSummaries)
            throws RocksDBException, IOException {
        try (ReplayRows rows = new ReplayRows(database)) {
            // A replace reads the staged files, because its hidden generation already includes earlier rounds.
            StoredRows incoming = publish.mode() == LoadMode.ROLLBACK
                    ? rows.of(generations.require(publish.rollbackTo()))
                    : rows.of(stagedRanges, mayStagedExpire);
            WriteReplay replay = new WriteReplay(
                    publish, history.state(), history.periods(), incoming, rows.of(generations.current()));
            try (HistoryCursor writes =
                    new HistoryCursor(database, replay::counts, fromMs, afterDecree, throughDecree)) {
                Runnable onRead = () -> onRead(output);
                WriteReplay.Round replayed = new WriteReplay.Round(
                        afterDecree,
                        throughDecree,
                        writes.entries(onRead),
                        skippingPlainRounds(writes.entries(onRead)),
                        rows.ofLastMatching(afterDecree == 0 ? Map.of() : summaries),
                        newSummaries);
                return new Progress(replay.run(replayed, firstKey, output), replay.writeCount());
            }
        } catch (AscendingSeeker.Failure e) {
            throw e.error();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** A late round has few writes, and searching all earlier segments for operations on their entities would take most of its time. */
    private WriteReplay.Entries skippingPlainRounds(WriteReplay.Entries operations) {
        return (from, end, afterDecree) -> {
            RecordedWrite found = operations.first(from, end, Math.max(afterDecree, plainThroughDecree));
            hasOperations |= found != null && (found.change().deletesEntity() || EntityExpiry.isMarker(found.change()));
            return found;
        };
    }

    /** Collects changes up to a size limit: in the file if there is one, and otherwise in memory. */
    private final class Batch implements WriteReplay.Output {
        private final long bytesMax;
        private final @Nullable SstOutput file;
        private final List<RowChange> changes = new ArrayList<>();
        private long bytes;

        Batch(long bytesMax, @Nullable SstOutput file) {
            this.bytesMax = bytesMax;
            this.file = file;
        }

        @Override
        public boolean accept(RowChange change) {
            if (bytes >= bytesMax) {
                return false;
            }
            bytes += HistoryStore.bytesOf(change);
            expiries.onWritten(List.of(change));
            if (file == null) {
                changes.add(change);
            } else {
                write(file, change.key(), database.storedValueOf(change));
            }
            return true;
        }
    }

    private static void write(SstOutput file, byte[] key, byte @Nullable [] value) {
        try {
            file.write(key, value);
        } catch (RocksDBException e) {
            throw new AscendingSeeker.Failure(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** See {@link EngineStaging#previewKeptWrites}. */
    Optional<EngineStaging.KeptPage> preview(long ofLoadId, byte[] fromKey) throws RocksDBException, IOException {
        Publish publish = preparing;
        if (publish == null || loadId != ofLoadId || isStaleFor(ofLoadId)) {
            return Optional.empty();
        }
        Batch page = new Batch(SMALL_ROUND_BYTES, null);
        return Optional.of(new EngineStaging.KeptPage(
                page.changes,
                replay(publish, 0, Long.MAX_VALUE, fromKey, page, null).nextKey()));
    }

    /** The exported files that have not been taken. */
    List<Path> files() {
        return List.copyOf(exported);
    }

    /** Hands over the exported files. The caller must {@link #restart} unless it ingests them. */
    List<Path> take() {
        List<Path> taken = files();
        exported.clear();
        return taken;
    }

    /** Makes the next round start over, for the same pin. */
    void restart() {
        exported.clear();
        summaries.clear();
        exportedThrough = HistoryStore.Cut.START;
        round = null;
        coverage = null;
        hasLostLead = false;
        plainThroughDecree = 0;
        hasOperations = false;
        rounds = 0;
        exportedBytes = 0;
        fileCount = 0;
        writeCount = 0;
        expiries = new ExpiryBound(TableMetadata.NO_EXPIRY);
    }

    /** Forgets the export and its pin. No hidden generation may hold exported writes afterwards. */
    void reset() {
        loadId = 0;
        coverage = null;
        hasFailed = false;
    }

    /** Forgets the export and deletes its files. */
    void discard() throws IOException {
        reset();
        files.deleteTree(directory);
    }

    private void begin(Publish publish, List<Path> stagedFiles) throws RocksDBException, IOException {
        long ofLoadId = publish.loadId();
        WriteHistory state = history.state();
        if (!state.isPinnedFor(ofLoadId)) {
            throw new EngineException(directory + ": the write history is no longer pinned for load " + ofLoadId);
        }
        if (loadId != ofLoadId) {
            files.deleteTree(directory);
            restart();
            fromMs = state.pinFromMs();
            preparing = publish;
            periods = history.periods();
            staged = List.of();
            stagedRanges.clear();
            loadId = ofLoadId;
        }
        if (!staged.equals(stagedFiles)) {
            stagedRanges.clear();
            for (Path file : stagedFiles) {
                FileKeyRange.ofFile(file, database.fileOptions(file)).ifPresent(range -> stagedRanges.put(file, range));
            }
            mayStagedExpire = ExpiryBound.ofFiles(stagedFiles) != TableMetadata.NO_EXPIRY;
            staged = List.copyOf(stagedFiles);
        }
    }
}
