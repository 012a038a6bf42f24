package dev.sluice.replica.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.sluice.common.config.ConfigException;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.file.testing.DiskFaults;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests a node with several disks: exclusion at startup, full disks and replica placement. */
class DataDirectoriesTest {
    private static final DataDirectory ONE = new DataDirectory("one", Path.of("/disk1/replica"));
    private static final DataDirectory TWO = new DataDirectory("two", Path.of("/disk2/replica"));

    private final CrashableFileSystem files = new CrashableFileSystem();
    private final DiskFaults faults = new DiskFaults();

    @BeforeEach
    void makeDisks() {
        files.setFault(faults);
        files.setCapacityBytes(Path.of("/disk1"), 1_000_000);
        files.setCapacityBytes(Path.of("/disk2"), 1_000_000);
    }

    @Test
    void anUnwritableDirectoryIsExcludedAndReported() throws IOException {
        faults.failWrites(Path.of("/disk1"));

        DataDirectories disks = open();

        assertThat(disks.usable()).containsExactly(TWO);
        assertThat(disks.statuses()).extracting(DiskStatus::directory).containsExactly(ONE, TWO);
        assertThat(disks.statuses().get(0).trouble())
                .contains("skipped at startup")
                .contains("Input/output error");
        assertThat(disks.statuses().get(1).trouble()).isNull();
    }

    @Test
    void aCreatedDirectoryAndItsParentsSurvivePowerLoss() throws IOException {
        Path deep = Path.of("/srv/sluice/data");
        CrashableFileSystem disk = new CrashableFileSystem();

        DataDirectories.open(
                disk, List.of(new DataDirectory("data", deep)), 0, FileDescriptorBudget.unlimited(), Map.of());
        disk.crash();

        assertThat(disk.isDirectory(deep)).isTrue();
    }

    @Test
    void withoutAnyDirectoryTheServerDoesNotStart() {
        faults.failWrites(Path.of("/"));

        assertThatThrownBy(this::open).isInstanceOf(IOException.class).hasMessageContaining("one:/disk1/replica");
    }

    @Test
    void placementPrefersFewestReplicasOfTheAppThenFewestOverallThenMostFreeSpace() throws IOException {
        DataDirectories disks = open();

        assertThat(place(disks, Map.of(ONE, 1L, TWO, 0L), Map.of(ONE, 1L, TWO, 9L)))
                .isEqualTo(TWO);
        assertThat(place(disks, Map.of(ONE, 1L, TWO, 1L), Map.of(ONE, 2L, TWO, 9L)))
                .isEqualTo(ONE);
        fill(ONE, 10_000);
        disks.usable().forEach(disks::check);
        assertThat(place(disks, Map.of(), Map.of())).isEqualTo(TWO);
    }

    @Test
    void cachesAreEvictedBeforeWritesAreRefused() throws IOException {
        DataDirectories disks = open();
        AtomicBoolean isEvicted = new AtomicBoolean();
        disks.reservations(ONE.path()).addCache(() -> isEvicted.set(true));
        disks.check(ONE);
        assertThat(isEvicted).isFalse();

        fill(ONE, 890_000);
        disks.check(ONE);

        assertThat(isEvicted).isTrue();
        assertThat(disks.refusal(ONE.path())).isNull();
    }

    @Test
    void cachesAreEvictedFromADiskThatIsTooFullForItsProbe() throws IOException {
        DataDirectories disks = open();
        AtomicBoolean isEvicted = new AtomicBoolean();
        disks.reservations(ONE.path()).addCache(() -> isEvicted.set(true));
        fill(ONE, 1_000_000);
        disks.markFailed(ONE.path(), "No space left on device");

        disks.check(ONE);

        assertThat(isEvicted).isTrue();
    }

    @Test
    void aNearlyFullDiskRejectsNewDataAndReportsItsUsage() throws IOException {
        DataDirectories disks = open();
        fill(ONE, 950_000);
        disks.usable().forEach(disks::check);

        assertThat(disks.refusal(ONE.path().resolve("1.0")))
                .isEqualTo("one:/disk1/replica: 50000 of 1000000 bytes are free, expected at least 10 %");
        assertThat(disks.refusal(TWO.path().resolve("1.0"))).isNull();
        assertThat(place(disks, Map.of(TWO, 5L), Map.of(TWO, 5L))).isEqualTo(TWO);
        Path replica = ONE.path().resolve("1.0/load/7");
        disks.reservations(replica).reserve(replica, 20_000, 0);
        Path learner = ONE.path().resolve("1.1/learning");
        assertThatThrownBy(() -> disks.reservations(learner).reserve(learner, 30_001, 0))
                .hasMessage(
                        "needs 30001 bytes, but disk one:/disk1/replica has 50000 bytes free, of which 20000 are reserved");
        disks.reservations(TWO.path()).reserve(TWO.path(), 900_000, 0);
        fill(TWO, 950_000);
        disks.usable().forEach(disks::check);
        assertThatThrownBy(() -> place(disks, Map.of(), Map.of()))
                .hasMessageContaining("one:/disk1/replica")
                .hasMessageContaining("two:/disk2/replica");
    }

    @Test
    void aNodeTakesNoMoreReplicasThanItMayOpenFilesFor() throws IOException {
        DataDirectories disks = DataDirectories.open(
                files, List.of(ONE, TWO), 10, new FileDescriptorBudget(1_024, () -> 500), Map.of());

        assertThat(place(disks, Map.of(), Map.of(ONE, 20L, TWO, 26L))).isEqualTo(ONE);
        assertThatThrownBy(() -> place(disks, Map.of(), Map.of(ONE, 21L, TWO, 26L)))
                .hasMessageContaining("this node cannot accept more replicas")
                .hasMessageContaining("ulimit -n");
        assertThat(disks.refusal(ONE.path())).as("those that it has go on").isNull();
    }

    @Test
    void copiesOfEpochsLeaveAQuarterOfTheOpenFilesToTheReplicas() throws IOException {
        new FileDescriptorBudget(1_024, () -> 749).requireSpareEngine();

        assertThatThrownBy(new FileDescriptorBudget(1_024, () -> 750)::requireSpareEngine)
                .hasMessageContaining("750 of 1024 allowed files");
    }

    @Test
    void aDirectoryStaysFailedUntilItIsWritableAgain() throws IOException {
        DataDirectories disks = open();
        faults.failWrites(Path.of("/disk2"));
        disks.markFailed(TWO.path().resolve("1.0/log"), "writing the log failed");
        disks.usable().forEach(disks::check);

        assertThat(disks.hasFailed(TWO.path().resolve("2.0"))).isTrue();
        assertThat(disks.hasFailed(ONE.path().resolve("2.0"))).isFalse();
        assertThat(disks.refusal(TWO.path())).contains("writing the log failed");
        assertThat(disks.usable()).filteredOn(disks::isUnusable).containsExactly(TWO);
        faults.clearFaults();
        disks.usable().forEach(disks::check);
        assertThat(disks.hasFailed(TWO.path())).isFalse();
        assertThat(disks.isUnusable(TWO)).isFalse();
    }

    @Test
    void aDirectoryThatIsGoneIsLoggedOnce() throws IOException {
        boolean[] gone = {false};
        FileSystem disk = (FileSystem) Proxy.newProxyInstance(
                FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                    if (gone[0]) {
                        throw new NoSuchFileException("/disk1/replica");
                    }
                    return method.invoke(files, arguments);
                });
        DataDirectories disks =
                DataDirectories.open(disk, List.of(ONE), 10, FileDescriptorBudget.unlimited(), Map.of());
        Logger logger = (Logger) LoggerFactory.getLogger(DataDirectories.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            gone[0] = true;
            for (int second = 0; second < 5; second++) {
                disks.check(ONE);
            }
        } finally {
            logger.detachAppender(log);
        }

        assertThat(disks.failure(ONE.path())).contains("/disk1/replica");
        assertThat(log.list)
                .filteredOn(line -> line.getLevel().isGreaterOrEqual(Level.INFO))
                .hasSize(1);
    }

    @Test
    void colonsAndCommasInPathsAreKeptOrRefused() {
        assertThat(DataDirectory.parse("/d/10:00,/dev/sdb:/y,a:/x:1\\,2,./rel:1"))
                .containsExactly(
                        new DataDirectory("data", Path.of("/d/10:00")),
                        new DataDirectory("/dev/sdb", Path.of("/y")),
                        new DataDirectory("a", Path.of("/x:1,2")),
                        new DataDirectory("data4", Path.of("rel:1").toAbsolutePath()));
        for (String path : List.of("/a:/b", "/a,b", "/a\\,b", "/a: /b,c:d", "/a:")) {
            assertThat(DataDirectory.parse(DataDirectory.entryOf(Path.of(path))))
                    .containsExactly(new DataDirectory("data", Path.of(path)));
        }
        assertThat(DataDirectory.parse("ssd:/data/a,hdd:absent")).hasSize(2);
        assertThatThrownBy(() -> DataDirectory.parse("/data/a,b"))
                .hasMessageContaining("may be the rest of the previous path");
        assertThatThrownBy(() -> DataDirectory.parse("/absent/a:."))
                .hasMessageContaining("where earlier releases stored the replicas");
    }

    @Test
    void theOptionIsParsedOrRejectedByName() {
        assertThat(DataDirectory.parse("a:/x, b:/y ,/z"))
                .containsExactly(
                        new DataDirectory("a", Path.of("/x")),
                        new DataDirectory("b", Path.of("/y")),
                        new DataDirectory("data3", Path.of("/z")));
        for (String bad : List.of("", "a:", ":/x", "a:/x,,b:/y", "a:/x,a:/y", "a:/x,b:/x/../x")) {
            assertThatThrownBy(() -> DataDirectory.parse(bad))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining("data_dirs = " + bad);
        }
    }

    private DataDirectories open() throws IOException {
        return DataDirectories.open(files, List.of(ONE, TWO), 10, FileDescriptorBudget.unlimited(), Map.of());
    }

    private static DataDirectory place(
            DataDirectories disks, Map<DataDirectory, Long> ofApp, Map<DataDirectory, Long> all) throws IOException {
        return disks.place(each -> ofApp.getOrDefault(each, 0L), each -> all.getOrDefault(each, 0L));
    }

    private void fill(DataDirectory directory, int bytes) throws IOException {
        try (var file = files.create(directory.path().resolve("filler"))) {
            file.write(ByteBuffer.allocate(bytes), 0);
        }
    }
}
