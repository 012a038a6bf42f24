package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.bulkload.table.StoredEntityFilter;
import dev.sluice.bulkload.verify.PartitionVerifier;
import dev.sluice.bulkload.verify.VerifyMode;
import dev.sluice.bulkload.verify.VerifyRequest;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.replica.engine.rocks.RocksEngineFactory;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.testing.Effort;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jpountz.xxhash.XXHashFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Options;
import org.rocksdb.SstFileReader;

/** Compares the entity filter with cursors, which never use it, on RocksDB. */
@Tag("slow")
final class EntityFilterTest {
    private static final int LOADED = 500;

    private static final List<String> FIELDS = IntStream.range(0, 10)
            .mapToObj(field -> UUID.nameUUIDFromBytes(new byte[] {(byte) field}).toString())
            .sorted()
            .toList();

    private final RocksEngineFactory factory = new RocksEngineFactory(EngineOptions.DEFAULT);
    private final List<EngineSnapshot> snapshots = new ArrayList<>();
    private long nowMs = 1_800_000_000_000L;
    private int names;

    @TempDir
    Path directory;

    private Path home;
    private Engine engine;

    enum Step {
        WRITE,
        DELETE,
        MERGE,
        MERGE_WITH_STORED_FILTER,
        BEHIND,
        REPLACE_KEEPING_WRITES,
        ROLLBACK_KEEPING_WRITES,
        FLUSH,
        COMPACT,
        CRASH,
        LEARN
    }

    @BeforeEach
    void open() {
        home = newPath();
        engine = factory.open(home, true);
    }

    @AfterEach
    void close() {
        closeEngine();
        assertThat(factory.filterMemory().used()).isZero();
        factory.close();
    }

    /** Each history starts in the middle of a build, or after it, and the build advances by as many steps after each operation. */
    @ParameterizedTest
    @ValueSource(ints = {1, Integer.MAX_VALUE})
    void noShortHistoryHidesARow(int buildSteps) throws IOException {
        Path base = table(0, LOADED);
        Path more = table(LOADED, LOADED);
        Step[] steps = Step.values();
        int length = Effort.seeds(2, 3) > 2 ? 3 : 2;
        for (int number = 0; number < Math.pow(steps.length, length); number++) {
            snapshots.forEach(EngineSnapshot::close);
            snapshots.clear();
            engine.status().generations().forEach(each -> engine.maintenance().dropGeneration(each.id()));
            engine.writer().markHistory(engine.status().appliedDecree() + 1, ++nowMs, new HistoryMark(true, 1, 0, 0));
            publish(LoadMode.REPLACE, List.of(base));
            long loadedMs = nowMs;
            write(newRow(), newRow());
            build(buildSteps);
            List<Step> history = new ArrayList<>();
            for (int rest = number; history.size() < length; rest /= steps.length) {
                history.add(steps[rest % steps.length]);
                snapshots.add(engine.reader().snapshot());
                perform(steps[rest % steps.length], more, loadedMs);
                assertHidesNothing(history);
                build(buildSteps);
            }
            build(Integer.MAX_VALUE);
            if (falsePositives() == 1) {
                readMissing();
                build(Integer.MAX_VALUE);
            }
            assertHidesNothing(history);
            assertThat(falsePositives()).as("%s", history).isLessThan(0.05);
        }
    }

    /** After the filter was saved, no step needs a scan or hides a row, even though the saved filter is outdated. */
    @ParameterizedTest
    @EnumSource(Step.class)
    void aRestartAfterACompactionNeedsNoScan(Step step) throws IOException {
        engine.writer().markHistory(1, ++nowMs, new HistoryMark(true, 1, 0, 0));
        loadAndCompact();
        perform(step, table(LOADED, LOADED), ++nowMs);
        for (int restart = 0; restart < 2; restart++) {
            write(newRow());
            engine.maintenance().flush();
            reopen();
            write(newRow());
            build(1);
            write(newRow());
            build(Integer.MAX_VALUE);
            assertHidesNothing(step);
            if (step != Step.ROLLBACK_KEEPING_WRITES) { // the initial generation has no filter
                assertThat(falsePositives()).isLessThan(0.05);
            }
        }
    }

    @Test
    void restartsDoNotEnlargeASavedFilter() throws IOException {
        loadAndCompact();
        long bytes = factory.filterMemory().used();
        for (int restart = 0; restart < 4; restart++) {
            write(largeRow());
            engine.maintenance().flush();
            engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            write(newRow());
            engine.maintenance().flush();
            reopen();
            build(Integer.MAX_VALUE);
            assertThat(factory.filterMemory().used()).isEqualTo(bytes);
        }
        assertHidesNothing("restarts");
    }

    /** No filter is built here before the write, so none is saved, as in a release that ignores the file. */
    @Test
    void anOutdatedSavedFilterHidesNoCompactedRow() throws IOException {
        loadAndCompact();
        reopen();
        write(newRow());
        engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
        reopen();
        build(Integer.MAX_VALUE);
        assertHidesNothing("outdated");
    }

    @Test
    void aCrashRevivesNoRowThatTheSavedFilterLacks() {
        RowChange deleted = newRow();
        publish(LoadMode.REPLACE, List.of(Ssts.write(newPath(), List.of(deleted, largeRow()))));
        engine.maintenance().flush();
        write(new RowChange(deleted.key(), null));
        readMissing();
        build(Integer.MAX_VALUE);
        reopen();
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isLessThan(0.05);
        assertHidesNothing("crash");
    }

    @Test
    void aCorruptSavedFilterIsIgnored() throws IOException {
        Path saved = loadAndCompact();
        byte[] intact = Files.readAllBytes(saved);
        for (int at : new int[] {0, 5, 8, 300, intact.length - 1}) {
            byte[] bytes = intact.clone();
            bytes[at] ^= (byte) 0xff;
            Files.write(saved, bytes);
            reopen();
            build(Integer.MAX_VALUE);
            assertThat(falsePositives()).isOne();
        }
    }

    @Test
    void aSavedFilterEndsWithItsGeneration() throws IOException {
        Path saved = loadAndCompact();
        publish(LoadMode.REPLACE, newFile());
        assertThat(saved).exists();
        engine.maintenance().dropGeneration(1);
        assertThat(saved).doesNotExist();
        Files.createFile(saved);
        reopen();
        assertThat(saved).doesNotExist();
    }

    @Test
    void theFilterIsSavedOnceTheFilesChange() throws IOException {
        publish(LoadMode.REPLACE, List.of(table(0, LOADED)));
        build(Integer.MAX_VALUE);
        write(largeRow());
        engine.maintenance().flush();
        build(1);
        assertThat(engine.maintenance().isEntityFilterDue()).isFalse();
        reopen();
        assertBuiltWithoutFullScan();
    }

    @Test
    void aCompactionDuringABuildCausesNoFullScan() throws IOException {
        loadAndCompact();
        write(newRow(), newRow(), newRow());
        engine.maintenance().flush();
        reopen();
        build(1);
        assertThat(falsePositives()).isOne();
        engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
        assertBuiltWithoutFullScan();
        assertThat(home).isDirectoryNotContaining("glob:**.tmp");
        reopen();
        assertBuiltWithoutFullScan();
    }

    @Test
    void aCancelledBuildHoldsNoFiles() {
        publish(LoadMode.REPLACE, newFile());
        build(1);
        assertThat(home).isDirectoryContaining("glob:**.tmp");
        publish(LoadMode.REPLACE, newFile());
        assertThat(home).as("the write path deletes nothing").isDirectoryContaining("glob:**.tmp");
        build(Integer.MAX_VALUE);
        assertThat(home).isDirectoryNotContaining("glob:**.tmp");

        publish(LoadMode.REPLACE, newFile());
        build(1);
        assertThat(home).isDirectoryContaining("glob:**.tmp");
        closeEngine();
        assertThat(home).isDirectoryNotContaining("glob:**.tmp");
        open();
    }

    @Test
    void aBuildReleasesFilesWithStoredFiltersBeforeItScans() throws IOException {
        Path large = table(0, LOADED);
        long bytes = Files.size(large);
        publish(LoadMode.REPLACE, List.of(large));
        publish(LoadMode.MERGE, newFile());
        build(1);
        assertThat(home).isDirectoryContaining(file -> isHeld(file, bytes));
        build(1);
        assertThat(home).isDirectoryContaining("glob:**.tmp").isDirectoryNotContaining(file -> isHeld(file, bytes));
    }

    private static boolean isHeld(Path file, long bytes) {
        return file.toString().endsWith(".tmp") && file.toFile().length() == bytes;
    }

    @Test
    void aLearnerRollsBackWithoutAFullScan() throws IOException {
        Path saved = loadAndCompact();
        publish(LoadMode.REPLACE, newFile());
        engine.maintenance().dropGeneration(0);
        perform(Step.LEARN, saved, nowMs);
        publish(LoadMode.ROLLBACK, List.of());
        assertThat(engine.reader().get(key("100000", 0))).isNotNull();
        assertBuiltWithoutFullScan();
    }

    @ParameterizedTest
    @EnumSource(names = {"REPLACE", "MERGE"})
    void manyKeptWritesDoNotMakeTheFilterWaitForMisses(LoadMode mode) throws IOException {
        engine.writer().markHistory(1, ++nowMs, new HistoryMark(true, 1, 0, 0));
        publish(LoadMode.REPLACE, List.of(table(0, LOADED)));
        long asOfMs = nowMs;
        RowChange kept = largeRow();
        write(kept);
        engine.writer().markHistory(engine.status().appliedDecree() + 1, ++nowMs, new HistoryMark(true, 0, 2, asOfMs));
        publish(mode, List.of(table(0, LOADED)));
        engine.maintenance().flush();
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isLessThan(0.05);
        assertThat(engine.reader().get(kept.key())).isNotNull();
        assertHidesNothing(mode);
    }

    /** A step scans one entity. */
    private void assertBuiltWithoutFullScan() {
        for (int step = 0; step < LOADED / 10; step++) {
            build(1);
        }
        assertThat(falsePositives()).isLessThan(0.05);
        assertHidesNothing("built");
    }

    /** Returns the saved filter. */
    private Path loadAndCompact() throws IOException {
        publish(LoadMode.REPLACE, List.of(table(0, LOADED)));
        build(Integer.MAX_VALUE);
        write(largeRow());
        engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
        return home.resolve("entity-filter-1");
    }

    /** Its file is too large to be scanned before many reads have missed. */
    private RowChange largeRow() {
        byte[] noise = new byte[1 << 20];
        new Random(names).nextBytes(noise);
        return new RowChange(newRow().key(), StoredValue.of(0, 0, noise));
    }

    private void perform(Step step, Path table, long loadedMs) {
        switch (step) {
            case WRITE -> write(newRow());
            case DELETE ->
                write(new RowChange(key("new" + names, 0), null), new RowChange(key("new" + (names - 1), 0), null));
            case MERGE -> publish(LoadMode.MERGE, newFile());
            case MERGE_WITH_STORED_FILTER -> publish(LoadMode.MERGE, List.of(table));
            case BEHIND -> publish(LoadMode.BEHIND, newFile());
            case REPLACE_KEEPING_WRITES, ROLLBACK_KEEPING_WRITES -> {
                engine.writer()
                        .markHistory(
                                engine.status().appliedDecree() + 1,
                                ++nowMs,
                                new HistoryMark(true, 0, engine.status().publishedLoadId() + 1, loadedMs));
                if (step == Step.REPLACE_KEEPING_WRITES) {
                    publish(LoadMode.REPLACE, newFile());
                } else {
                    publish(LoadMode.ROLLBACK, List.of());
                }
            }
            case FLUSH -> engine.maintenance().flush();
            case COMPACT -> engine.compaction().compact(EngineCompaction.ANY_LEVEL, true);
            case CRASH -> reopen();
            case LEARN -> {
                home = newPath();
                engine.maintenance().checkpoint(home);
                reopen();
            }
        }
    }

    @Test
    void aMissingEntityTouchesNoBlock() throws IOException {
        publish(LoadMode.REPLACE, List.of(table(0, 40_000)));
        build(Integer.MAX_VALUE);
        List<byte[]> excluded = missingKeys()
                .filter(key -> !engine.reader().entityFilter().mayContain(key))
                .toList();
        long cached = factory.blockCacheBytesUsed();
        try (EngineSnapshot snapshot = engine.reader().snapshot()) {
            snapshot.getAll(excluded, value -> assertThat(value).isNull());
            for (byte[] key : excluded) {
                snapshot.prefetch(key);
                assertThat(snapshot.get(key)).isNull();
                assertThat(engine.reader().get(key)).isNull();
                assertThat(engine.reader().getFromMemory(key)).isNull();
            }
        }
        assertThat(factory.blockCacheBytesUsed()).isEqualTo(cached);
        assertThat(falsePositives()).isLessThan(0.015);
        assertThat(factory.filterMemory().used()).isLessThan(40_000 * 13 / 10);
    }

    @Test
    void staysSmallWhileClientsAddEntities() throws IOException {
        publish(LoadMode.REPLACE, List.of(table(0, 20_000)));
        readMissing();
        build(Integer.MAX_VALUE);
        for (int entities = 21_000; entities <= 60_000; entities += 1_000) {
            write(Stream.generate(this::newRow).limit(1_000).toArray(RowChange[]::new));
            build(Integer.MAX_VALUE);
            assertThat(factory.filterMemory().used()).isLessThan(entities * 3 / 2);
            assertThat(falsePositives()).isLessThan(0.05);
        }
        assertHidesNothing("writes");
    }

    @Test
    void writesDuringBuildsAreFound() {
        publish(LoadMode.REPLACE, newFile());
        readMissing();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; i < 25_000; i++) {
                        RowChange row = newRow();
                        write(row);
                        assertThat(engine.reader().get(row.key())).isNotNull();
                    }
                },
                task -> new Thread(task).start());
        while (!writer.isDone()) {
            engine.maintenance().buildEntityFilter(() -> false);
            Thread.onSpinWait();
        }
        writer.join();
        assertHidesNothing("writes");
    }

    @Test
    void largeFilesWithoutAFilterAreScannedOnlyAfterManyMisses() {
        publish(LoadMode.REPLACE, newFile());
        build(Integer.MAX_VALUE);
        byte[] noise = new byte[1 << 20];
        new Random(1).nextBytes(noise);
        publish(
                LoadMode.MERGE,
                List.of(Ssts.write(newPath(), List.of(new RowChange(key("large", 0), StoredValue.of(0, 0, noise))))));
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isOne();
        readMissing();
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isLessThan(0.01);
        assertHidesNothing("scan");
    }

    @Test
    void aRebuildFreesTheOldFilterIfMemoryIsShort() {
        publish(LoadMode.REPLACE, newFile());
        readMissing();
        build(Integer.MAX_VALUE);
        write(Stream.generate(this::newRow).limit(12_000).toArray(RowChange[]::new));
        build(1);
        assertThat(falsePositives()).isLessThan(0.2);
        long others = factory.filterMemory().limit() / 10 * 9;
        factory.filterMemory().charge(others);
        build(1);
        assertThat(falsePositives()).isOne();
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isLessThan(0.02);
        factory.filterMemory().release(others);
    }

    @Test
    void aFilterThatDoesNotFitWaitsForMemory() {
        publish(LoadMode.REPLACE, newFile());
        build(Integer.MAX_VALUE);
        long rest = factory.filterMemory().limit() - factory.filterMemory().used();
        factory.filterMemory().charge(rest);
        write(newRow());
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isOne();
        factory.filterMemory().release(rest);
        build(Integer.MAX_VALUE);
        assertThat(falsePositives()).isLessThan(0.01);
        assertHidesNothing("memory");
    }

    @Test
    void aCorruptStoredFilterIsReportedAndNotUsed() throws Exception {
        Path file = tableWithClearedBits(false);
        assertThatThrownBy(() -> checkRows(file)).hasMessageContaining("its entity filter is corrupt");
        publish(LoadMode.REPLACE, List.of(file));
        build(Integer.MAX_VALUE);
        assertHidesNothing("corrupt");
        assertThatThrownBy(this::scrub).hasMessageContaining("fails verification");
    }

    @Test
    void aWrongStoredFilterFailsTheRowCheckAndIsDisabledByAScrub() throws Exception {
        Path file = tableWithClearedBits(true);
        assertThatThrownBy(() -> checkRows(file)).hasMessageContaining("is missing from the file's entity filter");
        publish(LoadMode.REPLACE, List.of(file));
        build(Integer.MAX_VALUE);
        snapshots.add(engine.reader().snapshot());
        assertThatThrownBy(() -> EngineDigest.of(ValueFormat.V1, snapshots.get(0), 0))
                .hasMessageContaining("hides the row");
        scrub();
        assertHidesNothing("scrubbed");
        reopen();
        assertThat(engine.maintenance().isEntityFilterDue()).isFalse();

        Path intact = table(0, LOADED);
        checkRows(intact);
        publish(LoadMode.REPLACE, List.of(intact));
        build(Integer.MAX_VALUE);
        scrub();
        assertThat(falsePositives()).isLessThan(0.02);
    }

    /** The filter's block follows the data blocks. Its trailer has the compression type and the checksum. */
    private Path tableWithClearedBits(boolean fixesChecksum) throws Exception {
        Path file = table(0, LOADED);
        int lengthFields = 1 + 1 + 2;
        int length =
                StoredEntityFilter.read(file).orElseThrow().segments().get(0).bytes() + lengthFields;
        int start;
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.toString());
            start = (int) reader.getTableProperties().getDataSize();
        }
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, start + length - 8, start + length, (byte) 0);
        if (fixesChecksum) {
            long checksum = XXHashFactory.safeInstance().hash64().hash(bytes, start, length + 1, 0);
            ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(start + length + 1, (int) checksum);
        }
        return Files.write(file, bytes);
    }

    private void checkRows(Path file) throws Exception {
        Manifest manifest = new Manifest(List.of(new SstFile(new SstFileName("1.sst"), Files.size(file), "")));
        new PartitionVerifier(new LocalFileSystem())
                .verify(
                        new VerifyRequest(manifest, any -> file, 0, 1, VerifyMode.FULL, false, nowMs),
                        new StopSignal(),
                        progress -> {});
    }

    private void scrub() {
        engine.maintenance().storedFiles().forEach(file -> engine.maintenance().verify(file.path()));
    }

    private void assertHidesNothing(Object history) {
        try (EngineSnapshot now = engine.reader().snapshot()) {
            assertThat(hiddenEntities(now, engine.reader().entityFilter()))
                    .as("%s", history)
                    .isEmpty();
        }
        for (EngineSnapshot earlier : snapshots) {
            assertThat(hiddenEntities(earlier, earlier.entityFilter()))
                    .as("a snapshot in %s", history)
                    .isEmpty();
        }
    }

    private static List<String> hiddenEntities(EngineSnapshot snapshot, EntityFilter filter) {
        List<String> hidden = new ArrayList<>();
        try (EngineSnapshot.Cursor rows = snapshot.cursor()) {
            for (rows.seek(new byte[0]);
                    rows.isValid();
                    rows.seek(StoredKey.after(EntityTombstone.entityOf(rows.key())))) {
                if (!filter.mayContain(rows.key())) {
                    hidden.add(new String(rows.key(), UTF_8));
                }
            }
        }
        return hidden;
    }

    private void build(int steps) {
        for (int i = 0; i < steps && engine.maintenance().isEntityFilterDue(); i++) {
            engine.maintenance().buildEntityFilter(() -> steps == 1);
        }
    }

    /** They lie between the loaded keys. */
    private static Stream<byte[]> missingKeys() {
        return IntStream.range(0, 4_000).mapToObj(i -> key(Integer.toString(100_001 + 2 * i), 0));
    }

    private double falsePositives() {
        return missingKeys()
                .mapToInt(key -> engine.reader().entityFilter().mayContain(key) ? 1 : 0)
                .average()
                .orElseThrow();
    }

    private void readMissing() {
        missingKeys().limit(1_000).forEach(engine.reader()::get);
    }

    private Path table(int first, int entities) throws IOException {
        Random random = new Random(first);
        try (SstWriter writer = new SstWriter(number -> newPath(), SstOptions.DEFAULTS)) {
            for (int i = first; i < first + entities; i++) {
                for (int field = 0; field < 10; field++) {
                    writer.add(
                            key(Integer.toString(100_000 + 2 * i), field),
                            StoredValue.of(0, 0, new byte[] {(byte) random.nextInt(4)}));
                }
            }
            Path file = writer.finish().get(0);
            assertThat(StoredEntityFilter.isIn(file)).isTrue();
            return file;
        }
    }

    private static byte[] key(String entity, int field) {
        return StoredKey.of(entity.getBytes(UTF_8), FIELDS.get(field).getBytes(UTF_8));
    }

    private RowChange newRow() {
        names++;
        return new RowChange(key("new" + names, 0), StoredValue.of(0, 0, new byte[1]));
    }

    private List<Path> newFile() {
        return List.of(Ssts.write(newPath(), List.of(newRow())));
    }

    private Path newPath() {
        return directory.resolve(Integer.toString(++names));
    }

    private void write(RowChange... rows) {
        engine.writer().apply(engine.status().appliedDecree() + 1, ++nowMs, List.of(rows));
    }

    private void publish(LoadMode mode, List<Path> files) {
        long loadId = engine.status().publishedLoadId() + 1;
        String target = Long.toString(engine.status().generations().get(0).id());
        engine.writer()
                .publish(
                        engine.status().appliedDecree() + 1, ++nowMs, new Publish(loadId, mode, loadId, target), files);
    }

    private void reopen() {
        closeEngine();
        engine = factory.open(home, true);
    }

    private void closeEngine() {
        snapshots.forEach(EngineSnapshot::close);
        snapshots.clear();
        engine.close();
    }
}
