package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.memory.MemoryBudget;
import dev.sluice.replica.engine.db.Generation;
import dev.sluice.replica.engine.db.RocksDatabase;
import dev.sluice.replica.engine.db.RocksSettings;
import dev.sluice.replica.engine.db.StallLimits;
import dev.sluice.replica.engine.db.StepListener;
import dev.sluice.replica.engine.db.UnpartitionedMetadata;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Env;
import org.rocksdb.HyperClockCache;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Priority;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBufferManager;

@Tag("slow")
final class RocksEngineTest extends EngineContract {
    private static final int ROWS = 6_000;
    private static final EngineOptions SLOW = new EngineOptions(1 << 20, 1 << 20, 64 << 10, 2, 256 << 10);
    private static final String NO_LIMIT_ON_LEVEL_0 = "level0_stop_writes_trigger=1048576";

    private final RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);

    @TempDir
    Path parent;

    @AfterEach
    void closeFactory() {
        factory.close();
    }

    @Override
    EngineFactory factory() {
        return factory;
    }

    @Override
    Path directory(String name) {
        return parent.resolve(name);
    }

    @Override
    Path stage(String name, List<RowChange> rows) {
        return Ssts.write(parent.resolve("staged-" + name + ".sst"), rows);
    }

    @Override
    void deleteStaged(Path staged) {
        try {
            Files.delete(staged);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void manyEnginesWithFewRowsEachShareTheWriteBuffersWithoutAFlush() throws IOException {
        EngineOptions usual = EngineOptions.DEFAULT;
        EngineOptions small = new EngineOptions(64 << 20, 8 << 20, usual.writeBufferBytes(), 2, 0);
        List<Engine> engines = new ArrayList<>();
        try (RocksEngineFactory shared = new RocksEngineFactory(small)) {
            for (int i = 0; i < 20; i++) {
                engines.add(shared.open(directory("engine-" + i), false));
            }
            List<Path> filesOfEmptyEngines = ssts();
            for (int decree = 1; decree <= 5; decree++) {
                for (Engine engine : engines) {
                    engine.writer().apply(decree, List.of(put("key", "v".repeat(3_000))));
                }
            }
            engines.forEach(Engine::close);
            assertThat(ssts()).isEqualTo(filesOfEmptyEngines);
        }
    }

    /** S4.10. */
    @Test
    void aRestartReplaysNoMoreThanTheWriteBuffersOfTheNodeHold() throws IOException {
        EngineOptions small = new EngineOptions(64 << 20, 8 << 20, 32 << 20, 2, 0);
        List<Engine> engines = new ArrayList<>();
        try (RocksEngineFactory shared = new RocksEngineFactory(small)) {
            for (int i = 0; i < 4; i++) {
                engines.add(shared.open(directory("engine-" + i), false));
            }
            for (int decree = 1; decree <= 100; decree++) {
                RowChange row = put("key" + decree, "v".repeat(100_000));
                for (Engine engine : engines) {
                    applyOnceWritable(engine, decree, row);
                }
            }
            await().until(() -> engines.stream()
                            .mapToLong(engine -> engine.status().appliedDecree()
                                    - engine.status().durableDecree())
                            .sum()
                    <= 80);
            engines.forEach(Engine::close);
        }
    }

    private static void applyOnceWritable(Engine engine, long decree, RowChange row) {
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .ignoreExceptionsMatching(
                        failure -> failure instanceof EngineException busy && busy.kind() == EngineException.Kind.BUSY)
                .until(() -> {
                    engine.writer().apply(decree, List.of(row));
                    return true;
                });
    }

    private List<Path> ssts() throws IOException {
        try (Stream<Path> files = Files.walk(parent)) {
            return files.filter(file -> file.toString().endsWith(".sst"))
                    .sorted()
                    .toList();
        }
    }

    /** B.9: staged files are linked, never changed, and stay until they are no longer needed. */
    @Test
    void anIngestLeavesTheStagedFileAsItIsAndLinksIt() throws IOException {
        Path file = stage("1", Map.of("a", "loaded", "c", "loaded"));
        byte[] before = Files.readAllBytes(file);
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("b", "1")));
            engine.writer().publish(2, publish(7), List.of(file));
            assertThat(Files.readAllBytes(file)).isEqualTo(before);
            assertThat(Files.getAttribute(file, "unix:nlink")).isEqualTo(2);
        }
    }

    /** B.10: checked on the files, because repeating a merge gives the same rows. */
    @Test
    void aCompletedIngestIsRecognizedByInodeAndAddsNoFile() throws IOException {
        Path file = stage("1", Map.of("a", "loaded"));
        try (Engine engine = open()) {
            engine.writer().publish(1, publish(7), List.of(file));
        }
        List<Path> before = tables();
        try (Engine engine = open()) {
            assertThat(engine.status().appliedDecree()).isZero();
            engine.writer().publish(1, publish(7), List.of(file));
            assertThat(tables()).isEqualTo(before);
            assertThat(Files.getAttribute(file, "unix:nlink")).isEqualTo(2);
        }
    }

    @Test
    void aRowOnTheDiskIsNotInMemoryUntilItWasRead() {
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("a", "1")));
            engine.maintenance().flush();
        }
        try (RocksEngineFactory cold = new RocksEngineFactory(EngineOptions.DEFAULT);
                Engine engine = cold.open(directory("engine"))) {
            assertThat(engine.reader().getFromMemory(bytes("a"))).isSameAs(ReadableRows.NOT_IN_MEMORY);
            assertThat(get(engine, "a")).isEqualTo("1");
            assertThat(text(engine.reader().getFromMemory(bytes("a")))).isEqualTo("1");
            assertThat(get(engine, "absent")).isNull();
            assertThat(engine.reader().getFromMemory(bytes("absent"))).isNull();
        }
    }

    @Test
    void aRowInTheCacheDoesNotHideItsNewerVersionOnTheDisk() {
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("a", "old")));
            engine.maintenance().flush();
            assertThat(get(engine, "a")).isEqualTo("old");
            try (EngineSnapshot before = engine.reader().snapshot()) {
                engine.writer().apply(2, List.of(put("a", "new")));
                assertThat(text(before.getFromMemory(bytes("a")))).isEqualTo("old");
            }
            engine.maintenance().flush();

            assertThat(engine.reader().getFromMemory(bytes("a"))).isSameAs(ReadableRows.NOT_IN_MEMORY);
            assertThat(get(engine, "a")).isEqualTo("new");
        }
    }

    /** In that case RocksDB reports the key as found, with an empty value. */
    @Test
    @Tag("long")
    void aRowIsNotTakenForEmptyWhenTheIndexOfItsFileHasLeftMemory() {
        Map<String, String> many = new TreeMap<>();
        for (int i = 0; i < 200_000; i++) {
            many.put("row-" + i, "value");
        }
        EngineOptions smallCache = new EngineOptions(1 << 20, 1 << 20, 64 << 10, 2, 0);
        try (RocksEngineFactory small = new RocksEngineFactory(smallCache);
                Engine engine = small.open(directory("engine"))) {
            engine.writer().publish(1, publish(1), List.of(stage("1", Map.of("a", "loaded")), stage("2", many)));
            many.keySet().forEach(key -> assertThat(get(engine, key)).isEqualTo("value"));
            assertThat(text(engine.reader().getFromMemory(bytes("a")))).isIn("", "loaded");
            many.keySet()
                    .forEach(key -> assertThat(text(engine.reader().getFromMemory(bytes(key))))
                            .isIn("", "value"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void manyFilesOverLiveDataDoNotStopWrites(boolean isPrepared) throws IOException {
        List<Path> files = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            files.add(stage("" + i, Map.of("a" + i, "loaded", "b" + i, "loaded")));
        }
        try (Engine engine = open()) {
            for (int i = 0; i < 60; i++) {
                engine.writer().apply(i + 1, List.of(put("a" + i, "before")));
            }
            if (isPrepared) {
                engine.staging().preparePublish(publish(7), files);
                assertThat(newestOptions()).contains(NO_LIMIT_ON_LEVEL_0);
                engine.maintenance().flush(); // like a periodic flush
            }
            engine.writer().publish(61, publish(7), files);
            assertThat(newestOptions()).contains(NO_LIMIT_ON_LEVEL_0);
            for (int i = 0; i < 60; i++) {
                engine.writer().apply(i + 62, List.of(put("a" + i, "after")));
            }
            assertThat(engine.maintenance().flush()).isEqualTo(121);
            assertThat(get(engine, "a59")).isEqualTo("after");
            assertThat(rows(engine)).hasSize(120);
        }
    }

    /** Every flush adds a file to the internal column family too. */
    @ParameterizedTest
    @ValueSource(strings = {"after a load", "copy of an epoch", "only epochs"})
    void flushesDoNotStopWritesWhileCompactionsWait(String use) {
        int threads = Env.getDefault().getBackgroundThreads(Priority.LOW);
        try (Engine engine = open()) {
            Env.getDefault().setBackgroundThreads(0, Priority.LOW);
            if (use.equals("after a load")) {
                engine.writer().publish(1, publish(7), overlappingFiles(15, 1));
            } else if (use.equals("copy of an epoch")) {
                engine.writer().expectSortedRows();
            }
            for (int i = 0; i <= StallLimits.STOP_FILES; i++) {
                long decree = engine.status().appliedDecree() + 1;
                if (use.equals("only epochs")) {
                    engine.writer().mark(decree, 100 + i);
                } else {
                    engine.writer().apply(decree, List.of(put("row" + (100 + i), "value")));
                }
                assertThat(engine.maintenance().flush()).isEqualTo(decree);
            }
        } finally {
            Env.getDefault().setBackgroundThreads(threads, Priority.LOW);
        }
    }

    @Test
    void aKeptGenerationWithManyFilesDoesNotStopWritesAfterARestart() {
        int threads = Env.getDefault().getBackgroundThreads(Priority.LOW);
        try (Engine engine = open()) {
            Env.getDefault().setBackgroundThreads(0, Priority.LOW);
            engine.writer().publish(1, publish(7), overlappingFiles(50, 20));
            engine.writer().publish(2, replacement(8), List.of(stage("new", Map.of("a", "new"))));
            engine.maintenance().flush();
        } finally {
            Env.getDefault().setBackgroundThreads(threads, Priority.LOW);
        }
        // Opening starts a compaction thread, so only the rate limit can delay the compaction.
        try (RocksEngineFactory slowly = new RocksEngineFactory(SLOW);
                Engine engine = slowly.open(directory("engine"))) {
            engine.writer().apply(3, List.of(put("a", "after")));
            assertThat(get(engine, "a")).isEqualTo("after");
        }
    }

    private List<Path> overlappingFiles(int count, int rowsEach) {
        Random random = new Random(1);
        List<Path> files = new ArrayList<>();
        for (int file = 0; file < count; file++) {
            Map<String, String> rows = new TreeMap<>(Map.of("a", "first", "z", "last"));
            for (int i = 0; i < rowsEach; i++) {
                rows.put("m" + i + "-" + file, new BigInteger(1_600, random).toString());
            }
            files.add(stage("overlapping-" + file, rows));
        }
        return files;
    }

    /** B.15: the files are not in level 0 yet when the flush looks at it. */
    @Test
    void aFlushDuringAMergeKeepsTheLevel0LimitsLifted() throws IOException {
        AtomicReference<Engine> published = new AtomicReference<>();
        StepListener flushesBeforeTheIngest = step -> {
            if (step == StepListener.Step.BEFORE_INGEST) {
                CompletableFuture.runAsync(
                                () -> requireNonNull(published.get())
                                        .maintenance()
                                        .flush(),
                                task -> new Thread(task).start())
                        .join();
            }
        };
        try (RocksEngineFactory flushing = new RocksEngineFactory(EngineOptions.DEFAULT, flushesBeforeTheIngest);
                Engine engine = flushing.open(directory("engine"))) {
            published.set(engine);
            engine.writer().apply(1, List.of(put("a", "before")));
            List<Path> files = new ArrayList<>();
            for (int i = 0; i < 15; i++) {
                files.add(stage("" + i, Map.of("a" + i, "loaded")));
            }
            engine.writer().publish(2, publish(7), files);
            assertThat(newestOptions()).contains(NO_LIMIT_ON_LEVEL_0);
        }
    }

    @Test
    void aLoadIntoAnEngineThatWasNeverFlushedIsAppliedAgainAfterACrash() throws IOException {
        List<Path> files = List.of(stage("1", Map.of("a", "loaded")));
        for (int run = 0; run < 2; run++) {
            try (Engine engine = open()) {
                assertThat(engine.status().appliedDecree()).isZero();
                engine.staging().preparePublish(publish(7), files);
                engine.writer().publish(1, publish(7), files);

                assertThat(get(engine, "a")).isEqualTo("loaded");
                assertThat(engine.reader().size().tables()).isEqualTo(1);
            }
        }
    }

    /** Changing the limits writes an OPTIONS file. */
    @Test
    void aFewFilesLeaveTheLimitsOfLevel0AsTheyAre() throws IOException {
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("a", "before")));
            List<Path> files = List.of(stage("1", Map.of("a", "loaded")));
            engine.staging().preparePublish(publish(7), files);
            engine.writer().publish(2, publish(7), files);
            assertThat(newestOptions()).doesNotContain(NO_LIMIT_ON_LEVEL_0);
        }
    }

    /** A flush uses the column families of all generations, and a use after free would crash the process. */
    @Test
    void aRunningFlushKeepsItsResourcesAfterTheEngineIsClosed() throws Exception {
        AtomicReference<Engine> flushed = new AtomicReference<>();
        StepListener closesBeforeTheFlush = step -> {
            if (step == StepListener.Step.BEFORE_FLUSH) {
                requireNonNull(flushed.get()).close();
            }
        };
        try (RocksEngineFactory closing = new RocksEngineFactory(EngineOptions.DEFAULT, closesBeforeTheFlush);
                Engine engine = closing.open(directory("engine"))) {
            flushed.set(engine);
            engine.writer().apply(1, List.of(put("a", "before")));
            assertThat(engine.maintenance().flush()).isEqualTo(1);
            assertThat(engine.awaitClosed(10_000)).isTrue();
            assertThatThrownBy(() -> get(engine, "a")).isInstanceOf(EngineException.class);
        }
    }

    /** The sections of the generations in RocksDB's latest OPTIONS file. */
    private String newestOptions() throws IOException {
        try (Stream<Path> files = Files.list(directory("engine"))) {
            Path newest = files.filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
                    .max(Comparator.comparing(Path::toString))
                    .orElseThrow();
            return Stream.of(Files.readString(newest).split("\n\\["))
                    .filter(section -> section.startsWith("CFOptions \"gen-"))
                    .collect(Collectors.joining());
        }
    }

    /** Files from old RocksDB versions lack the identity that keeps their block cache keys unique. */
    @Test
    void filesOfAnOldWriterAreNotTakenForEachOther() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String name : List.of("old-a.sst", "old-b.sst")) { // rows a0 to a8 and b0 to b8, by RocksDB 6.6.4
            try (InputStream in = requireNonNull(getClass().getResourceAsStream(name))) {
                Files.copy(in, parent.resolve(name));
            }
            files.add(parent.resolve(name));
        }
        try (Engine engine = openForBehind()) {
            assertThat(engine.staging().findBehindConflict(files)).isEmpty();
            engine.staging().preparePublish(behind(7), files);
            engine.writer().publish(1, behind(7), files);
            assertThat(rows(engine)).hasSize(18);
        }
    }

    @Test
    void aLostRootFileIsDamageAndNotAnEmptyEngine() throws IOException {
        fill();
        Files.delete(directory("engine").resolve("CURRENT"));
        assertThatThrownBy(this::open).isInstanceOf(EngineException.class).hasMessageContaining("CURRENT is missing");
    }

    @Test
    void aLostTableIsDamageAndNamed() throws IOException {
        fill();
        Path table = tables().get(0);
        Files.delete(table);
        assertThatThrownBy(this::open)
                .isInstanceOf(EngineException.class)
                .hasMessageContaining(table.getFileName().toString());
    }

    @Test
    void damageInATableIsFoundByReadingAndNamed() throws IOException {
        fill();
        for (Path table : tables()) {
            try (RandomAccessFile file = new RandomAccessFile(table.toFile(), "rw")) {
                file.seek(5);
                int flipped = file.read() ^ 0xff;
                file.seek(5);
                file.write(flipped);
            }
        }
        assertThatThrownBy(() -> {
                    try (Engine engine = open()) {
                        rows(engine);
                    }
                })
                .isInstanceOf(EngineException.class)
                .hasMessageContaining(".sst");
    }

    /** RocksDB derives state from an iterator's upper bound, which the range cursor changes in place. */
    @Test
    void batchReadsAreCompleteAcrossBlocksFilesAndLevels() {
        int hashKeys = 300;
        Random random = new Random(1);
        TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        List<byte[]> keys = new ArrayList<>();
        try (Engine engine = open()) {
            for (int decree = 1; decree <= 4; decree++) {
                List<RowChange> changes = new ArrayList<>();
                for (int i = 0; i < 3_000; i++) {
                    // A few hash keys span many blocks, and a few values exceed the size limit of a batched lookup.
                    byte[] key = storedKey(random.nextInt(1 + random.nextInt(hashKeys)), "f" + random.nextInt(500));
                    byte[] value = new byte[i % 1_000 == 0 ? 600_000 : 20 + random.nextInt(600)];
                    random.nextBytes(value);
                    changes.add(new RowChange(key, value));
                    rows.put(key, value);
                    keys.add(i % 1_000 == 0 ? 0 : keys.size(), key);
                    if (i % 5 == 0) {
                        byte[] deleted = keys.get(random.nextInt(keys.size()));
                        changes.add(new RowChange(deleted, null));
                        rows.remove(deleted);
                    }
                }
                engine.writer().apply(decree, 0, changes);
                engine.maintenance().flush();
                if (decree == 2) {
                    engine.compaction().compact(EngineCompaction.ANY_LEVEL, false);
                }
            }
        }
        try (Engine engine = open();
                EngineSnapshot snapshot = engine.reader().snapshot();
                EngineSnapshot.RangeCursor cursor = snapshot.rangeCursor()) {
            for (int i = 0; i < 1_000; i++) {
                byte[] start = storedKey(random.nextInt(hashKeys), "");
                byte[] end = StoredKey.after(start);
                int rowsMax = random.nextBoolean() ? 2 : Integer.MAX_VALUE;
                List<ByteBuffer> found = new ArrayList<>();
                for (boolean isOnRow = cursor.seek(start, end);
                        isOnRow;
                        isOnRow = found.size() < rowsMax && cursor.next()) {
                    byte[] key =
                            Arrays.copyOf(cursor.key().array(), cursor.key().limit());
                    assertThat(cursor.value()).isEqualTo(ByteBuffer.wrap(requireNonNull(rows.get(key))));
                    found.add(ByteBuffer.wrap(key));
                }
                assertThat(found)
                        .isEqualTo(rows.subMap(start, end).keySet().stream()
                                .limit(rowsMax)
                                .map(ByteBuffer::wrap)
                                .toList());
            }
            Iterator<byte[]> asked = keys.iterator();
            snapshot.getAll(keys, value -> assertThat(value).isEqualTo(rows.get(asked.next())));
            assertThat(asked).isExhausted();
        }
    }

    private static byte[] storedKey(int hashKey, String sortKey) {
        return StoredKey.of(Integer.toString(hashKey).getBytes(UTF_8), sortKey.getBytes(UTF_8));
    }

    /** RocksDB's Java binding reports a failed key of a batched lookup like a missing one. */
    @Test
    void batchReadsDoNotTakeACorruptBlockForMissingRows() throws IOException {
        byte[] key = {0, 1, 'k'};
        try (Engine engine = open()) {
            engine.writer().apply(1, 0, List.of(new RowChange(key, new byte[100])));
            engine.maintenance().flush();
        }
        for (Path table : tables()) {
            byte[] bytes = Files.readAllBytes(table);
            if (new String(bytes, StandardCharsets.ISO_8859_1).contains("gen-0")) {
                bytes[5] ^= (byte) 0xff;
                Files.write(table, bytes);
            }
        }
        try (Engine engine = open();
                EngineSnapshot snapshot = engine.reader().snapshot();
                EngineSnapshot.RangeCursor cursor = snapshot.rangeCursor()) {
            assertThatThrownBy(() -> snapshot.getAll(List.of(key, key), value -> {}))
                    .hasMessageContaining(".sst");
            assertThatThrownBy(() -> cursor.seek(key, new byte[] {1})).hasMessageContaining(".sst");
        }
    }

    @Test
    void aFileThatIsNotATableIsRejected() throws IOException {
        Path rubbish = Files.writeString(parent.resolve("rubbish.sst"), "this is no table");
        try (Engine engine = open()) {
            assertThatThrownBy(() -> engine.writer().publish(1, publish(7), List.of(rubbish)))
                    .isInstanceOf(EngineException.class)
                    .hasMessageContaining("the staged files of load 7 cannot be linked and read");
            assertThat(engine.status().publishedLoadId()).isZero();
        }
    }

    @Test
    void aCompactionReclaimsTheSpaceOfOverwrittenAndDeletedRows() throws IOException {
        try (Engine engine = open()) {
            writeRows(engine, 5);
            long before = tableBytes();

            engine.compaction().compact(EngineCompaction.ANY_LEVEL, false);

            engine.maintenance().flush();
            assertThat(newestOptions()).doesNotContain(NO_LIMIT_ON_LEVEL_0);
            assertThat(tableBytes()).isLessThan(before / 3);
            assertThat(rows(engine)).hasSize(ROWS / 2);
            assertThat(engine.status().appliedDecree()).isEqualTo(6);
        }
    }

    /** Levels are sized from the last one up, so RocksDB moves the rows on from the target level by itself. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 100})
    void aCompactionMovesRowsToTheTargetLevelOrBelow(int level) throws Exception {
        try (Engine engine = open()) {
            writeRows(engine, 5);
            engine.compaction().compact(level, true);
            assertThat(rows(engine)).hasSize(ROWS / 2);
        }
        assertThat(levels()).singleElement().matches(found -> found >= Math.min(level, 6));
    }

    /** The rows are still compacted, and stay in whichever level they reach. */
    @Test
    void anUnreachableTargetLevelIsNotAFailure() throws Exception {
        try (Engine engine = open()) {
            writeRows(engine, 5);
            engine.compaction().compact(3, true);
            engine.writer().apply(7, List.of(put("a", "new")));
            engine.compaction().compact(1, false);
            assertThat(rows(engine)).hasSize(ROWS / 2 + 1);
        }
        assertThat(levels()).doesNotContain(0);
    }

    @Test
    void onlyAForcedCompactionRewritesTheBottommostLevel() throws IOException {
        try (Engine engine = open()) {
            writeRows(engine, 2);
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            List<Path> before = tables();
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, false);
            assertThat(tables()).isEqualTo(before);
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            assertThat(tables()).isNotEqualTo(before);
        }
    }

    /** B.20. */
    @Test
    void aCompactionBetweenTwoLoadsBehindKeepsDeletions() {
        try (Engine engine = openForBehind()) {
            engine.writer().publish(1, behind(1), List.of(stage("1", Map.of("k", "behind"))));
            engine.writer().apply(2, List.of(put("a", "2"), remove("b")));
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            engine.compaction().compact(6, true);
            List<Path> more = List.of(stage("2", Map.of("a", "behind", "b", "behind", "c", "behind")));
            assertThat(engine.staging().findBehindConflict(more)).isEmpty();
            engine.writer().publish(3, behind(2), more);
            assertThat(rows(engine)).containsOnlyKeys("a", "c", "k").containsEntry("a", "2");
        }
    }

    @Test
    void ingestBehindWorksAfterACompaction() {
        try (Engine engine = openForBehind()) {
            engine.writer().apply(1, List.of(put("a", "1"), put("b", "1"), put("d", "1")));
            engine.writer().apply(2, List.of(remove("b")));
            engine.compaction().compact(6, true);
            engine.writer()
                    .publish(3, behind(1), List.of(stage("1", Map.of("a", "behind", "b", "behind", "c", "behind"))));
            assertThat(rows(engine)).containsOnlyKeys("a", "c", "d").containsEntry("a", "1");
        }
    }

    @Test
    @Tag("long")
    void aCompactionEndsSoonWhenTheEngineIsClosed() throws Exception {
        try (RocksEngineFactory slowly = new RocksEngineFactory(SLOW);
                Engine engine = slowly.open(directory("engine"))) {
            CompletableFuture<Void> compaction = beginCompaction(engine);

            engine.close();

            assertThat(engine.awaitClosed(20_000)).isTrue();
            assertCanceled(compaction);
        }
    }

    /** The new current generation can then be compacted. */
    @Test
    @Tag("long")
    void aCompactionEndsSoonWhenItsRowsAreNotCurrentAnyMore() throws Exception {
        try (RocksEngineFactory slowly = new RocksEngineFactory(SLOW);
                Engine engine = slowly.open(directory("engine"))) {
            CompletableFuture<Void> compaction = beginCompaction(engine);
            engine.maintenance().flush();
            assertThat(newestOptions()).as("a flush in the middle").contains(NO_LIMIT_ON_LEVEL_0);

            engine.writer().publish(3, replacement(3), List.of(stage("3", Map.of("a", "new"))));

            assertCanceled(compaction);
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            assertThat(rows(engine)).containsOnlyKeys("a");
        }
    }

    @Test
    void aGenerationThatIsReplacedJustBeforeIsNotCompacted() {
        AtomicReference<Runnable> afterFlush = new AtomicReference<>(() -> {});
        StepListener publishes = step -> {
            if (step == StepListener.Step.FLUSHED) {
                afterFlush.getAndSet(() -> {}).run();
            }
        };
        try (RocksEngineFactory publishing = new RocksEngineFactory(EngineOptions.DEFAULT, publishes);
                Engine engine = publishing.open(directory("engine"))) {
            writeRows(engine, 2);
            afterFlush.set(() -> engine.writer().publish(4, replacement(4), List.of(stage("4", Map.of("a", "new")))));
            assertThatThrownBy(() -> engine.compaction().compact(EngineCompaction.ANY_LEVEL, true))
                    .isInstanceOf(EngineException.class)
                    .hasMessageContaining("generation 0 is no longer current");
        }
    }

    @Test
    void aCompactionNeedsSpaceForLevel0AndPartOfTheOtherLevels() throws IOException {
        try (Engine engine = open()) {
            assertThat(engine.compaction().compactionBytes(true)).isZero();
            writeRows(engine, 2);
            engine.maintenance().flush();
            assertThat(engine.compaction().compactionBytes(false)).isBetween(tableBytes() / 2, tableBytes());
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            assertThat(engine.compaction().compactionBytes(false))
                    .as("all lies lowest")
                    .isZero();
            assertThat(engine.compaction().compactionBytes(true)).isPositive();
        }
    }

    /** RocksDB answers TryAgain when a flush of another thread races with the flush inside an ingest. */
    @Test
    void aRetryableIngestIsReportedAsBusy() {
        Status tryAgain = new Status(Status.Code.TryAgain, Status.SubCode.None, "Inconsistent memtable state");
        assertThat(EngineException.kindOf(new RocksDBException(tryAgain))).isEqualTo(EngineException.Kind.BUSY);
    }

    /** Starts a compaction that takes half a minute with the rate-limited factory. */
    private CompletableFuture<Void> beginCompaction(Engine engine) {
        Map<String, String> many = new TreeMap<>();
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            many.put("row" + i, String.valueOf(new BigInteger(1_600, random)));
        }
        engine.writer().publish(1, publish(1), List.of(stage("1", many)));
        // RocksDB buffers the start of a file to choose a dictionary, and checks for a cancellation only while it
        // reads.
        String mebibyte = "x".repeat(1 << 20);
        for (long i = 0; i <= RocksSettings.TARGET_FILE_BYTES >> 20; i++) {
            many.put("buffered" + i, mebibyte);
        }
        engine.writer().publish(2, publish(2), List.of(stage("2", many)));
        List<Path> before = uncheckedTables();
        CompletableFuture<Void> compaction = CompletableFuture.runAsync(
                () -> engine.compaction().compact(EngineCompaction.ANY_LEVEL, true), task -> new Thread(task).start());
        await().until(() -> !before.containsAll(uncheckedTables()));
        assertThat(compaction).isNotDone();
        return compaction;
    }

    private static void assertCanceled(CompletableFuture<Void> compaction) {
        assertThat(compaction)
                .failsWithin(Duration.ofSeconds(60))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(EngineException.class);
    }

    private List<Path> uncheckedTables() {
        try {
            return tables();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes the rows into {@code times} files, and deletes half of them at the next decree. */
    private void writeRows(Engine engine, int times) {
        for (int decree = 1; decree <= times; decree++) {
            List<RowChange> all = new ArrayList<>();
            for (int i = 0; i < ROWS; i++) {
                all.add(put("row" + i, Long.toHexString((decree * 1_000_003L + i) * 0x9E3779B97F4A7C15L)));
            }
            engine.writer().apply(decree, all);
            engine.maintenance().flush();
        }
        List<RowChange> removed = new ArrayList<>();
        for (int i = 0; i < ROWS; i += 2) {
            removed.add(remove("row" + i));
        }
        engine.writer().apply(times + 1, removed);
    }

    /** The levels that hold the rows of the closed engine. */
    private Set<Integer> levels() throws Exception {
        Set<Integer> levels = new TreeSet<>();
        try (HyperClockCache cache = new HyperClockCache(1 << 20, 0, -1, false);
                WriteBufferManager buffers = new WriteBufferManager(1 << 20, cache);
                RocksDatabase database = RocksDatabase.open(
                        directory("engine"),
                        new RocksSettings(
                                EngineOptions.DEFAULT,
                                false,
                                cache,
                                buffers,
                                null,
                                new UnpartitionedMetadata.Totals(1 << 20),
                                new MemoryBudget(1)),
                        true)) {
            for (LiveFileMetaData file : database.db().getLiveFilesMetaData()) {
                if (Generation.isFamilyName(new String(file.columnFamilyName(), UTF_8))) {
                    levels.add(file.level());
                }
            }
        }
        return levels;
    }

    /** A file that a compaction deletes during the count has length 0. */
    private long tableBytes() throws IOException {
        long bytes = 0;
        for (Path table : tables()) {
            bytes += table.toFile().length();
        }
        return bytes;
    }

    private void fill() {
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("a", "1"), put("b", "1")));
            engine.maintenance().flush();
        }
    }

    private List<Path> tables() throws IOException {
        try (Stream<Path> files = Files.list(directory("engine"))) {
            return files.filter(file -> file.toString().endsWith(".sst"))
                    .sorted()
                    .toList();
        }
    }

    /** B.13: even if the rows of the set are not verified, as with bulk_load_verify = checksum. */
    @Test
    void filesOfASetBehindThatOverlapEachOtherAreFoundBeforeThePublish() {
        Path one = stage("1", Map.of("a", "1", "m", "1"));
        Path within = stage("2", Map.of("c", "2", "d", "2"));
        Path beside = stage("3", Map.of("n", "3"));
        try (Engine engine = openForBehind()) {
            assertThat(engine.staging()
                            .findBehindConflict(List.of(beside, within, one))
                            .orElse(""))
                    .contains(within.getFileName().toString(), one.getFileName().toString());
            assertThat(engine.staging().findBehindConflict(List.of(beside, one)))
                    .isEmpty();
        }
    }

    @Test
    void anErrorWhileReadingTheMetadataIsNotTakenForCorruption() throws IOException {
        open().close();
        Path current = directory("engine").resolve("CURRENT");
        Files.delete(current);
        Files.createDirectory(current); // reading it fails with an I/O error

        assertThatThrownBy(this::open)
                .isInstanceOfSatisfying(
                        EngineException.class, e -> assertThat(e.kind()).isEqualTo(EngineException.Kind.DISK));
    }

    /** The snapshot of a scan or a recent epoch must not make the next load exceed a quota. */
    @Test
    void aDroppedGenerationDoesNotCountWhileASnapshotHoldsIt() {
        try (Engine engine = open()) {
            engine.writer().apply(1, List.of(put("a", new BigInteger(800_000, new Random(1)).toString(32))));
            engine.maintenance().flush();
            try (var _ = engine.reader().snapshot()) {
                engine.writer().publish(2, replacement(7), List.of(stage("1", Map.of("a", "loaded"))));
                assertThat(engine.reader().size().tableBytes()).isGreaterThan(100_000);
                assertThat(engine.maintenance().dropGeneration(0)).isTrue();
                assertThat(engine.reader().size().tableBytes()).isBetween(1L, 20_000L);
            }
        }
    }
}
