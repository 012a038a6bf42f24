package dev.sluice.replica.log;

import static dev.sluice.replica.log.MutationLogContract.SMALL_SEGMENTS;
import static dev.sluice.replica.log.MutationLogContract.mutation;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.sluice.common.Ballot;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.replica.log.MutationLogContract.Outcome;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Opening a log whose directory has segments with localized names, or files that do not belong there. */
@Tag("slow")
final class LogDirectoryTest {
    private static final char ASCII = '0';
    private static final char ARABIC = '\u0660';
    private static final char PERSIAN = '\u06f0';
    private static final char BENGALI = '\u09e6';
    private static final char THAI = '\u0e50';

    private final FileSystem files = new LocalFileSystem();
    private final Logger logger = (Logger) LoggerFactory.getLogger(LogRecovery.class.getPackageName());
    private final ListAppender<ILoggingEvent> events = new ListAppender<>();

    @TempDir
    private Path parent;

    private Path directory;

    @BeforeEach
    void createDirectory() throws IOException {
        directory = Files.createDirectory(parent.resolve("log"));
        events.start();
        logger.addAppender(events);
    }

    @AfterEach
    void detachAppender() {
        logger.detachAppender(events);
    }

    @ParameterizedTest
    @ValueSource(chars = {ARABIC, PERSIAN, BENGALI, THAI})
    void localizedSegmentsAreRenamedAndKeepTheirMutations(char zero) throws IOException {
        run(zero, 0, 40, 1);
        assertHolds(1, 40, 1);
        assertThat(files.list(directory)).hasSizeGreaterThan(3).allMatch(SegmentNames::isSegment);
        try (MutationLog log = open()) {
            append(log, 41, 50, 1);
        }
        assertHolds(1, 50, 1);
    }

    @Test
    void oneLogMayHaveSeveralDigitSystems() throws IOException {
        run(ASCII, 0, 40, 1);
        Files.move(segment(ASCII, 1), segment(PERSIAN, 1));
        Files.move(segment(ASCII, 3), segment(ARABIC, 3));
        Files.copy(segment(ASCII, 2), segment(THAI, 2));
        assertHolds(1, 40, 1);
    }

    @Test
    void aTornTailOfALocalizedLogIsTruncated() throws IOException {
        run(ARABIC, 0, 3, 1);
        cut(segment(ARABIC, 1), 1);
        Files.createFile(segment(ARABIC, 2));
        assertHolds(1, 2, 1);
    }

    @Test
    void theLatestRunWinsWhateverItsDigitsAndLength() throws IOException {
        for (char first : new char[] {ASCII, ARABIC, PERSIAN}) {
            for (long flushed : new long[] {0, 10, 40}) {
                for (long written : new long[] {1, 5, 10, 12}) {
                    files.deleteTree(directory);
                    run(first == ASCII ? ARABIC : first, 0, 40, 1);
                    run(first == ASCII ? ASCII : ARABIC, flushed, flushed + written, 2);
                    assertHolds(flushed + 1, flushed + written, 2);
                }
            }
        }
    }

    @Test
    void supersededSegmentsAreKeptAndReported() throws IOException {
        run(ARABIC, 0, 3, 1);
        byte[] earlier = Files.readAllBytes(segment(ARABIC, 1));
        run(ASCII, 0, 2, 2);
        assertHolds(1, 2, 2);
        assertThat(directory.resolve("superseded").resolve(segment(ARABIC, 1).getFileName()))
                .hasBinaryContent(earlier);
        assertThat(messages()).anyMatch(message -> message.contains("superseded"));
    }

    @Test
    void flushedLeftoversDoNotDisturbAnIdleReplica() throws IOException {
        run(ARABIC, 0, 40, 1);
        run(ARABIC, 40, 40, 2);
        assertHolds(41, 40, 2);
    }

    /** A learner restarts its log when it installs a checkpoint, and the earlier segments were never deleted. */
    @Test
    void aRestartSegmentCountsOnlyIfItBelongsToTheLatestRun() throws IOException {
        run(ARABIC, 5, 7, 1);
        write(ARABIC, log -> {
            log.restartAfter(5);
            log.restartAfter(20);
        });
        assertHolds(21, 20, 1);

        files.deleteTree(directory);
        write(ARABIC, log -> {
            log.restartAfter(5);
            log.restartAfter(20);
        });
        run(ARABIC, 20, 22, 2);
        assertHolds(21, 22, 2);
    }

    @Test
    void historiesThatCannotBeOrderedAreDamage() throws IOException {
        run(ARABIC, 0, 3, 1);
        write(ASCII, log -> {
            Mutation other = new Mutation(1, new Ballot(1), 6, mutation(1, 1).change());
            log.append(List.of(other), false, new Outcome());
        });
        assertIsRefused("cannot be ordered");

        files.deleteTree(directory);
        run(ARABIC, 0, 40, 1);
        run(ARABIC, 10, 10, 2); // has forgotten 30 mutations, and nothing replaced them
        assertIsRefused("cannot be ordered");
    }

    @Test
    void damageToALocalizedLogIsNotTakenForALeftover() throws IOException {
        run(ARABIC, 0, 40, 1);
        cut(segment(ARABIC, 2), 1);
        assertIsRefused("cannot be ordered");
        Files.delete(segment(ARABIC, 2));
        assertIsRefused("cannot be ordered");
        byte[] bytes = Files.readAllBytes(segment(ARABIC, 1));
        bytes[SegmentFormat.HEADER_BYTES + 20] ^= 1;
        Files.write(segment(ARABIC, 1), bytes);
        assertIsRefused("is damaged at offset " + SegmentFormat.HEADER_BYTES);
    }

    @Test
    @EnabledIfSystemProperty(named = "sun.jnu.encoding", matches = "UTF-8", disabledReason = "needs a UTF-8 locale")
    void renamingSurvivesACrashAtAnyStep() throws IOException {
        run(ARABIC, 0, 40, 1);
        run(ARABIC, 10, 25, 2);
        for (int steps = 0; steps < 40; steps++) {
            CrashableFileSystem disk = new CrashableFileSystem();
            Path copy = Path.of("/log");
            disk.createDirectories(copy);
            disk.syncDirectory(Path.of("/"));
            for (String name : files.list(directory)) {
                try (FileSystem.File file = disk.create(copy.resolve(name))) {
                    file.write(ByteBuffer.wrap(Files.readAllBytes(directory.resolve(name))), 0);
                    file.sync();
                }
            }
            disk.syncDirectory(copy);
            AtomicInteger left = new AtomicInteger(steps);
            disk.setFault((operation, path) -> {
                if (left.getAndDecrement() <= 0) {
                    throw new IOException("power is lost");
                }
            });
            try {
                SegmentedMutationLog.open(disk, copy, SMALL_SEGMENTS, Runnable::run)
                        .close();
            } catch (LogException e) {
                assertThat(e).hasMessageContaining("power is lost");
            }
            disk.setFault((operation, path) -> {});
            disk.crash(new Random(steps));
            try (MutationLog log = SegmentedMutationLog.open(disk, copy, SMALL_SEGMENTS, Runnable::run)) {
                assertThat(MutationLogContract.values(log.read(11, 1 << 20))).isEqualTo(expected(11, 25, 2));
            }
        }
    }

    @Test
    void harmlessFilesAreReportedAndKept() throws IOException {
        run(ASCII, 0, 40, 1);
        Files.copy(segment(ASCII, 1), directory.resolve(".nfs123"));
        Files.copy(lastSegment(), Path.of(lastSegment() + "~"));
        Files.writeString(directory.resolve("notes.log"), "text ".repeat(20));
        Files.writeString(directory.resolve(".0000000000000003.log.swp"), "text ".repeat(20));
        Files.createDirectory(directory.resolve("lost+found"));
        Files.createSymbolicLink(directory.resolve(".#lock"), Path.of("nowhere"));
        try (MutationLog log = open()) {
            append(log, 41, 42, 1);
            log.truncateBefore(10);
        }
        events.list.clear();
        assertThat(segment(ASCII, 1)).doesNotExist();
        try (MutationLog log = open()) {
            assertThat(MutationLogContract.values(log.read(10, 1 << 20))).isEqualTo(expected(10, 42, 1));
        }
        List<String> unknown = files.list(directory).stream()
                .filter(name -> !SegmentNames.isSegment(name))
                .toList();
        assertThat(unknown)
                .hasSize(6)
                .allSatisfy(name -> assertThat(messages()).anyMatch(message -> message.contains(name)));
    }

    @Test
    void theCopyOfAnInterruptedRewriteIsDeleted() throws IOException {
        run(ASCII, 0, 3, 1);
        Path copy = Files.copy(lastSegment(), Path.of(lastSegment() + ".tmp"));
        assertHolds(1, 3, 1);
        assertThat(copy).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(longs = {3, 40})
    void aFileThatMayHoldMissingMutationsIsDamage(long last) throws IOException {
        run(ASCII, 0, last, 1);
        Path segment = lastSegment();
        Path moved = Files.move(segment, directory.resolve("moved"));
        assertIsRefused(moved + " may hold mutations");

        Files.copy(moved, segment);
        cut(segment, 1);
        assertThatThrownBy(this::open).hasMessageContaining(moved + " may hold mutations");

        Files.delete(moved);
        Files.delete(segment);
        Path compressed = Files.writeString(Path.of(segment + ".gz"), "compressed");
        assertIsRefused(compressed + " may hold mutations");
    }

    /** One run of a server that ignored localized segments: it starts at segment 1, after the engine's decree. */
    private void run(char zero, long flushed, long last, long ballot) throws IOException {
        write(zero, log -> {
            if (flushed > 0) {
                log.restartAfter(flushed);
            }
            append(log, flushed + 1, last, ballot);
        });
    }

    private void write(char zero, Consumer<MutationLog> writes) throws IOException {
        Path fresh = parent.resolve("fresh");
        try (MutationLog log = SegmentedMutationLog.open(files, fresh, SMALL_SEGMENTS, Runnable::run)) {
            writes.accept(log);
        }
        Files.createDirectories(directory);
        for (String name : files.list(fresh)) {
            Files.move(fresh.resolve(name), segment(zero, Long.parseLong(name.substring(0, 16))), REPLACE_EXISTING);
        }
    }

    private static void append(MutationLog log, long first, long last, long ballot) {
        for (long decree = first; decree <= last; decree++) {
            log.append(List.of(mutation(decree, ballot)), false, new Outcome());
        }
    }

    /** A URI gives the name in UTF-8, whatever the locale of this JVM. */
    private Path segment(char zero, long sequence) {
        StringBuilder name = new StringBuilder();
        String.format(Locale.ROOT, "%016d", sequence).chars().forEach(c -> name.append((char) (c - '0' + zero)));
        return Path.of(URI.create(directory.toUri() + URLEncoder.encode(name + ".log", UTF_8)));
    }

    private Path lastSegment() throws IOException {
        return segment(
                ASCII,
                files.list(directory).stream().filter(SegmentNames::isSegment).count());
    }

    private static void cut(Path file, int count) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - count));
    }

    private MutationLog open() {
        return SegmentedMutationLog.open(files, directory, SMALL_SEGMENTS, Runnable::run);
    }

    private void assertHolds(long first, long last, long ballot) {
        try (MutationLog log = open()) {
            assertThat(List.of(log.firstDecree(), log.lastDecree())).containsExactly(first, last);
            assertThat(MutationLogContract.values(log.read(first, 1 << 20))).isEqualTo(expected(first, last, ballot));
        }
    }

    private void assertIsRefused(String reason) throws IOException {
        List<String> before = files.list(directory);
        assertThatThrownBy(this::open).isInstanceOf(LogException.class).hasMessageContaining(reason);
        assertThat(files.list(directory)).isEqualTo(before);
    }

    private static List<String> expected(long first, long last, long ballot) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(decree -> decree + "@" + ballot)
                .toList();
    }

    private List<String> messages() {
        return events.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
