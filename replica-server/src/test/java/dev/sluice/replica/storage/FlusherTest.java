package dev.sluice.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.disk.DiskHeadroom;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.LogOptions;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.log.SegmentedMutationLog;
import dev.sluice.replica.mutation.Change;
import dev.sluice.replica.mutation.Mutation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FlusherTest {
    private static final Path DIRECTORY = Path.of("/replica");
    private static final int SEGMENT_BYTES = 200;
    private static final long RESERVE_BYTES = 1_500;

    private final VirtualTime time = new VirtualTime();
    private final CrashableFileSystem files = new CrashableFileSystem();
    /** Counted, not written. */
    private static final byte[] MIB = new byte[1 << 20];

    private final List<Long> durable = new ArrayList<>();

    /** B.1: staged files are deleted once their publish is durable, so one failed flush must not keep them forever. */
    @Test
    void flushesUntilTheRequestedDecreeIsDurable() throws Exception {
        files.createDirectories(DIRECTORY);
        AtomicInteger flushes = new AtomicInteger();
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        engines.setCrashPoint(step -> {
            if (step == InMemoryEngineFactory.Step.BEFORE_FLUSH && flushes.incrementAndGet() < 3) {
                throw new EngineException("the disk is busy");
            }
        });
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log =
                        SegmentedMutationLog.open(files, DIRECTORY.resolve("log"), LogOptions.DEFAULT, Runnable::run)) {
            Flusher flusher = new Flusher(
                    ReplicaSettings.DEFAULT,
                    time::execute,
                    new DiskHeadroom(),
                    new Gpid(1, 0),
                    time,
                    log,
                    durable::add,
                    broken -> {
                        throw new IllegalStateException("a busy disk is neither damage nor a failure", broken);
                    },
                    () -> Long.MAX_VALUE);
            engine.writer().apply(1, List.of());
            flusher.flushSoon(1);
            for (int tick = 0; tick < 100; tick++) {
                flusher.onTick(engine);
                time.advance(100);
            }
            assertThat(durable).containsExactly(1L);
            assertThat(flushes).hasValue(3);
            // The replacement engine is at an earlier decree.
            flusher.onInstalled(0);
            flusher.flushSoon(1);
            flusher.onTick(engine);
            time.advance(100);
            assertThat(flushes).hasValue(4);
        }
    }

    /** A restart replays only what neither the flusher nor the engine itself has flushed. */
    @Test
    void theEnginesOwnFlushesReduceTheBytesToReplay() throws Exception {
        files.createDirectories(DIRECTORY);
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log =
                        SegmentedMutationLog.open(files, DIRECTORY.resolve("log"), LogOptions.DEFAULT, Runnable::run)) {
            DiskHeadroom room = new DiskHeadroom();
            Flusher flusher = new Flusher(
                    ReplicaSettings.DEFAULT,
                    time::execute,
                    room,
                    new Gpid(1, 0),
                    time,
                    log,
                    durable::add,
                    broken -> {
                        throw new IllegalStateException("nothing fails here", broken);
                    },
                    () -> Long.MAX_VALUE);
            for (int decree = 1; decree <= 8; decree++) {
                flusher.onAppended(mebibyte(decree));
                engine.writer().apply(decree, List.of());
                if (decree == 6) {
                    engine.maintenance().flush();
                }
            }
            assertThat(room.unflushedBytes()).isGreaterThan(8 << 20);
            flusher.onTick(engine);
            time.advance(1);
            assertThat(room.unflushedBytes()).isBetween(2L << 20, (2L << 20) + 1_000);
            assertThat(durable).as("flushes from here").isEmpty();
        }
    }

    private static Mutation mebibyte(long decree) {
        return new Mutation(
                decree, new Ballot(1), decree, new Change.Rows(List.of(new Change.RowChange(new byte[] {1}, MIB))));
    }

    /** The part of the log that a learner needs is retained, up to a limit. */
    @Test
    void theLogIsKeptForALearnerUpToALimit() throws Exception {
        files.createDirectories(DIRECTORY);
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log = openSmallLog()) {
            long[] needed = {3};
            Flusher flusher = flusher(log, RESERVE_BYTES, () -> needed[0]);
            long decree = 0;
            while (decree < 60) {
                decree = appendMiB(flusher, log, engine, decree);
            }
            assertThat(log.firstDecree()).as("the learner still reads there").isLessThanOrEqualTo(3);
            while (decree < 100) {
                decree = appendMiB(flusher, log, engine, decree);
            }
            assertThat(log.firstDecree()).as("64 MiB is too much").isGreaterThan(30);
            long before = log.firstDecree();
            needed[0] = Long.MAX_VALUE;
            for (int i = 0; i < 10; i++) {
                decree = appendMiB(flusher, log, engine, decree);
            }
            assertThat(log.firstDecree()).isGreaterThan(before);
        }
    }

    @Test
    void theReserveHoldsThoughNoRunFillsIt() throws Exception {
        files.createDirectories(DIRECTORY);
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        for (int run = 0; run < 40; run++) {
            try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                    MutationLog log = openSmallLog()) {
                Flusher flusher = flusher(log, RESERVE_BYTES, () -> Long.MAX_VALUE);
                for (int i = 0; i < 5; i++) {
                    appendMiB(flusher, log, engine, log.lastDecree());
                }
            }
        }
        assertThat(logBytes()).isBetween(RESERVE_BYTES, RESERVE_BYTES + 4 * SEGMENT_BYTES);
    }

    @Test
    void aLogAboveItsReserveIsTrimmedAtTheStartWithoutAWrite() throws Exception {
        files.createDirectories(DIRECTORY);
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log = openSmallLog()) {
            Flusher unlimited = flusher(log, Long.MAX_VALUE / 8, () -> Long.MAX_VALUE);
            while (log.lastDecree() < 200) {
                appendMiB(unlimited, log, engine, log.lastDecree());
            }
            assertThat(logBytes()).isGreaterThan(4 * RESERVE_BYTES);

            flusher(log, RESERVE_BYTES, () -> Long.MAX_VALUE).onTick(engine);

            assertThat(logBytes()).isBetween(RESERVE_BYTES, RESERVE_BYTES + 4 * SEGMENT_BYTES);
        }
    }

    /** B.34: after a crash, the log is the only copy of the writes that were not flushed. Every mutation has a segment of its own. */
    @ParameterizedTest
    @CsvSource({"5, 99, false, 6", "5, 3, false, 3", "0, 99, false, 1", "5, 99, true, 1"})
    void theLogKeepsWhatARestartOrALearnerNeeds(long applied, long learnerAt, boolean flushFails, long firstKept) {
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log = openSmallLog()) {
            Flusher flusher = flusher(log, 0, () -> learnerAt);
            Change rows = new Change.Rows(List.of(new Change.RowChange(new byte[SEGMENT_BYTES], null)));
            LongStream.rangeClosed(1, 9)
                    .forEach(decree -> append(log, new Mutation(decree, new Ballot(1), decree, rows)));
            LongStream.rangeClosed(1, applied).forEach(decree -> engine.writer().apply(decree, List.of()));
            engines.setCrashPoint(step -> {
                if (flushFails) {
                    throw new EngineException("the disk is busy");
                }
            });

            flusher.flushSoon(9);
            flusher.onTick(engine);
            time.runDue();

            assertThat(log.firstDecree()).isEqualTo(firstKept);
            assertThat(durable).isEqualTo(flushFails ? List.of() : List.of(applied));
        }
    }

    /** S4.10. One flush has happened before. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # unflushed MiB | requested in ms | waited ms | flushes
            0               |                 | 100000    | false
            63              |                 | 99999     | false
            1               |                 | 100000    | true
            64              |                 | 0         | true
            1               | 500             | 499       | false
            1               | 500             | 500       | true
            """)
    void aFlushIsDueBySizeByAgeOrOnRequest(
            long mebibytes, @Nullable Long requestedInMs, long waitedMs, boolean flushes) {
        try (Engine engine = openEngine();
                MutationLog log = openSmallLog()) {
            Flusher flusher = flusher(log, RESERVE_BYTES, () -> Long.MAX_VALUE);
            time.advance(1_000);
            flusher.onReplayed(1 << 20);
            flusher.flush(engine);
            flusher.onReplayed(mebibytes << 20);
            if (requestedInMs != null) {
                flusher.flushAfter(requestedInMs, 1);
            }

            time.advance(waitedMs);
            flusher.onTick(engine);

            assertThat(flusher.isBusy()).isEqualTo(flushes);
            assertThat(flusher.unflushedBytes()).isEqualTo(mebibytes << 20);
        }
    }

    @Test
    void aReplacedOrClosedEngineNeedsNoSpaceAndReportsNoLateFlush() {
        try (Engine engine = openEngine();
                MutationLog log = openSmallLog()) {
            Flusher flusher = flusher(log, RESERVE_BYTES, () -> Long.MAX_VALUE);
            flusher.onAppended(mebibyte(1));
            flusher.onInstalled(0);
            assertThat(flusher.unflushedBytes()).isZero();

            flusher.onAppended(mebibyte(1));
            flusher.flush(engine);
            time.step();
            assertThat(flusher.stop()).isDone();
            time.runDue();

            assertThat(flusher.unflushedBytes()).isZero();
            assertThat(durable).isEmpty();
        }
    }

    @Test
    void aFailingFlushIsRetriedOnceASecondAndNotAfterTheStop() {
        AtomicInteger attempts = new AtomicInteger();
        InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
        try (Engine engine = engines.open(DIRECTORY.resolve("engine"));
                MutationLog log = openSmallLog()) {
            engines.setCrashPoint(step -> {
                throw new EngineException("attempt " + attempts.incrementAndGet());
            });
            Flusher flusher = flusher(log, RESERVE_BYTES, () -> Long.MAX_VALUE);
            flusher.onReplayed(ReplicaSettings.DEFAULT.flushBytes());
            for (int tick = 0; tick < 20; tick++) {
                flusher.onTick(engine);
                time.advance(100);
            }
            assertThat(attempts).hasValue(2);

            flusher.onTick(engine);
            time.pause(5_000); // the disk hangs
            flusher.onTick(engine);
            assertThat(time.pending()).as("flushes in progress").isOne();

            assertThat(flusher.stop()).isNotDone();
            time.runDue();
            assertThat(attempts).hasValue(2);
        }
    }

    @Test
    void theLimitForALearnerCountsOnlyTheWritesSinceItFellBehind() {
        try (Engine engine = openEngine();
                MutationLog log = openSmallLog()) {
            Flusher flusher = flusher(log, 0, () -> 100);
            while (log.lastDecree() < 150) {
                appendMiB(flusher, log, engine, log.lastDecree());
            }

            assertThat(log.firstDecree()).isBetween(90L, 100L);
        }
    }

    private Engine openEngine() {
        return new InMemoryEngineFactory(files, path -> List.of()).open(DIRECTORY.resolve("engine"));
    }

    private MutationLog openSmallLog() {
        return SegmentedMutationLog.open(
                files, DIRECTORY.resolve("log"), LogOptions.DEFAULT.withSegmentBytesMax(SEGMENT_BYTES), Runnable::run);
    }

    private long logBytes() throws Exception {
        long bytes = 0;
        for (String name : files.list(DIRECTORY.resolve("log"))) {
            try (FileSystem.File file =
                    files.openForRead(DIRECTORY.resolve("log").resolve(name))) {
                bytes += file.size();
            }
        }
        return bytes;
    }

    private Flusher flusher(MutationLog log, long reserveBytes, LongSupplier neededFrom) {
        ReplicaSettings usual = ReplicaSettings.DEFAULT;
        ReplicaSettings settings = new ReplicaSettings(
                usual.limits(),
                usual.flushIntervalMs(),
                usual.flushBytes(),
                reserveBytes,
                usual.logFsync(),
                usual.rejectsWritesWhenFull(),
                usual.expiry(),
                usual.retention(),
                usual.compaction());
        return new Flusher(
                settings,
                time::execute,
                new DiskHeadroom(),
                new Gpid(1, 0),
                time,
                log,
                durable::add,
                broken -> {},
                neededFrom);
    }

    private static void append(MutationLog log, Mutation mutation) {
        log.append(List.of(mutation), false, new MutationLog.Completion() {
            @Override
            public void onWritten() {}

            @Override
            public void onFailed(LogException error) {
                throw error;
            }
        });
    }

    private long appendMiB(Flusher flusher, MutationLog log, Engine engine, long last) {
        append(log, new Mutation(last + 1, new Ballot(1), last + 1, new Change.Nothing()));
        engine.writer().apply(last + 1, List.of());
        flusher.onAppended(mebibyte(last + 1));
        flusher.flushSoon(last + 1);
        flusher.onTick(engine);
        time.advance(100);
        return last + 1;
    }
}
