package dev.sluice.replica.lifecycle;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.GIVEN_UP_MS;
import static dev.sluice.replica.driver.OneNode.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.driver.OneNode;
import dev.sluice.wire.internal.AppDescription;
import dev.sluice.wire.internal.PartitionDirective;
import dev.sluice.wire.internal.ReplicaRole;
import dev.sluice.wire.internal.WireTimeline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaDirectoryTrashTest {
    private static final Gpid P = new Gpid(1, 0);
    private static final long DAY_MS = 86_400_000;

    @Test
    void aCopyStaysAndIsListedUntilTheLeaderConfirmsItsDeletion() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.leaderConfirmsDiscards = false;
        node.sendDirective(P, 1, SELF, List.of());
        node.removeReplica(P, 2);
        node.restart(false, false, DISK1);
        node.time.advance(2 * GIVEN_UP_MS);
        Path copy = Path.of(node.replicas.trash().copies().get(0).getPath());
        assertThat(node.files.exists(copy)).isTrue();

        node.leaderConfirmsDiscards = true;
        node.time.advance(2_000);
        assertThat(node.files.exists(copy)).isFalse();
        assertThat(node.replicas.trash().copies()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void anExpiredAppGivesItsSpaceToALoadAtOnce(boolean restarts) throws IOException {
        OneNode node = nodeWithRemovedReplica();
        if (restarts) {
            node.restart(false, false, DISK1);
        }
        answer(node, Map.of(), P.toString());
        assertThat(node.replicas.trash().discardable()).isEmpty();
        assertThat(node.disks.reclaimableBytes(DISK1)).isBetween(500_000L, 510_000L);

        node.disks.reservations(DISK1.path()).reserve(DISK1.path(), 100_000, 0);
        assertThat(node.replicas.trash().copies()).hasSize(1);
        node.disks.reservations(DISK1.path()).reserve(DISK1.path(), 800_000, 0);

        assertThat(node.replicas.trash().copies()).isEmpty();
        assertThat(node.replicas.trash().bytesIn(DISK1)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "7, false"})
    void aFullDiskEndsTheDelayButStillNeedsANewConfirmation(long timeline, boolean isDeleted) throws IOException {
        OneNode node = nodeWithRemovedReplica();
        answer(node, Map.of()); // as a leader of 0.6.0 does for any app
        node.files.setCapacityBytes(DISK1.path(), 530_000);

        node.disks.check(DISK1);
        node.time.advance(5_000);
        node.disks.check(DISK1);
        assertThat(node.disks.refusal(DISK1.path())).isNotNull();
        assertThat(node.disks.reclaimableBytes(DISK1)).isZero();

        answer(node, Map.of(P.toString(), timeline));
        node.disks.check(DISK1);
        assertThat(node.disks.refusal(DISK1.path()) == null).isEqualTo(isDeleted);
    }

    @Test
    void theDiskCheckDeletesOnlyWhatWritesNeed() throws IOException {
        OneNode node = nodeWithRemovedReplica();
        Gpid other = Gpid.parse("99.0");
        node.sendDirective(other, 1, SELF, List.of());
        node.removeReplica(other, 2);
        answer(node, Map.of(), P.toString(), other.toString());
        node.files.setCapacityBytes(DISK1.path(), 530_000);

        node.disks.check(DISK1);
        assertThat(node.replicas.trash().copies()).hasSize(1);
        assertThat(node.disks.refusal(DISK1.path())).isNull();

        node.time.advance(1_000);
        answer(node, Map.of(), other.toString());
        assertThat(node.replicas.trash().copies()).isEmpty();
    }

    /** The replica takes half of the disk. */
    private static OneNode nodeWithRemovedReplica() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.leaderConfirmsDiscards = false;
        node.sendDirective(P, 1, SELF, List.of());
        try (FileSystem.File file = node.files.create(node.replica(P).path().resolve("rows"))) {
            file.write(ByteBuffer.allocate(500_000), 0);
        }
        node.removeReplica(P, 2);
        node.files.setCapacityBytes(DISK1.path(), 1_000_000);
        return node;
    }

    private static void answer(OneNode node, Map<String, Long> timelines, String... expired) {
        node.replicas.trash().discard(node.replicas.trash().discardable(), timelines, Set.of(expired));
        node.time.advance(1_000);
    }

    @ParameterizedTest
    @CsvSource({"1,0", "-1,0", "0,1", "0,-1"})
    void aWrongClockNeitherShortensNorExtendsTheDelay(int daysWhenGivenUp, int daysAtRestart) throws IOException {
        OneNode node = new OneNode(DISK1);
        node.sendDirective(P, 1, SELF, List.of());
        node.stepOwnClock(daysWhenGivenUp * DAY_MS);
        node.removeReplica(P, 2);
        node.stepOwnClock((daysAtRestart - daysWhenGivenUp) * DAY_MS);
        node.restart(false, false, DISK1);
        node.stepOwnClock(-daysAtRestart * DAY_MS);

        node.time.advance(GIVEN_UP_MS - 5_000);
        assertThat(node.files.list(DISK1.path())).anyMatch(name -> name.endsWith(".gar"));
        node.time.advance(20_000);
        assertThat(node.files.list(DISK1.path())).noneMatch(name -> name.endsWith(".gar"));
    }

    /** The replica has a write under ballot 5. A partition gets a new timeline when it restarts from a copy that may lack writes. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # own timeline | damaged | ballot of the removal | its timeline | timeline after the delay | the copy
            7              | false   | 5                     | 7            | 7                        | is deleted
            7              | true    | 6                     | 7            | 7                        | is deleted
            7              | false   | 4                     | 7            | 7                        | stays in place
            7              | true    | 4                     | 7            | 7                        | stays in place
            7              | false   | 1                     | 8            | 8                        | is kept aside
            7              | true    | 6                     | 8            | 7                        | is kept aside
            7              | false   | 6                     | 7            | 8                        | is kept aside
            0              | false   | 6                     | 0            | 8                        | is kept aside
            """)
    void aCopyThatMayHaveTheOnlyWriteIsNeverDeleted(
            long own, boolean isDamaged, long ballot, long timeline, long later, String fate) throws IOException {
        OneNode node = new OneNode(DISK1);
        node.leaderConfirmsDiscards = false;
        node.replicas.onDirective(directive(1, own).setPrimary(Wire.address(SELF)));
        node.time.advance(500);
        node.replicas.onDirective(directive(5, own).setPrimary(Wire.address(SELF)));
        node.time.advance(500);
        assertThat(node.put(P, new byte[] {0, 1, 1}, new byte[12])).isEqualTo(ErrorCode.ERR_OK);
        Path path = node.replica(P).path();
        if (isDamaged) {
            restartWithDamagedLog(node);
        }

        node.replicas.onDirective(directive(ballot, timeline).setGiveUp(true));
        for (int round = 0; round < 2; round++) {
            node.time.advance(GIVEN_UP_MS + 5_000);
            answer(node, Map.of(P.toString(), later));
        }

        assertThat(node.files.exists(path)).isEqualTo(fate.equals("stays in place"));
        assertThat(node.removed.isEmpty()).isEqualTo(fate.equals("stays in place"));
        assertThat(node.replicas.trash().copies())
                .hasSize(fate.equals("is kept aside") ? 1 : 0)
                .allMatch(copy -> copy.isDiverged() && node.files.exists(Path.of(copy.getPath())));
        assertThat(node.replicas.trash().bytesIn(DISK1)).isZero();
    }

    @Test
    void onlyAnOperatorDeletesADivergedCopy() throws IOException {
        OneNode node = nodeWithRemovedReplica();
        node.time.advance(2 * GIVEN_UP_MS);
        answer(node, Map.of(P.toString(), 7L));
        node.restart(true, false, DISK1);
        node.time.advance(OneNode.DAMAGED_MS + 5_000);

        node.replicas.trash().discard(Set.of(P), Map.of(), Set.of(P.toString()));
        node.files.setCapacityBytes(DISK1.path(), 530_000);
        node.disks.check(DISK1);
        node.time.advance(1_000);
        Path copy = Path.of(node.replicas.trash().copies().get(0).getPath());
        assertThat(node.files.exists(copy)).isTrue();

        node.files.deleteTree(copy);
        node.time.advance(20_000);
        assertThat(node.replicas.trash().copies()).isEmpty();
    }

    @Test
    void aConfirmationCountsOnlyForItsPartitionAndOnlyOnce() throws IOException {
        OneNode node = nodeWithRemovedReplica();
        node.time.advance(2 * GIVEN_UP_MS);
        node.replicas.trash().discard(Set.of(new Gpid(1, 1)), Map.of(), Set.of());
        node.time.advance(1_000);

        node.files.setFault((operation, path) -> {
            if (operation == CrashableFileSystem.Operation.DELETE) {
                throw new IOException("the disk is busy");
            }
        });
        answer(node, Map.of());
        node.files.setFault((operation, path) -> {});
        node.time.advance(20_000);
        assertThat(node.replicas.trash().bytesIn(DISK1)).isBetween(500_000L, 510_000L);

        answer(node, Map.of());
        assertThat(node.replicas.trash().copies()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({".gar, 0, 60000", ".err, 0, 600000", ".gar, 1, 60000"})
    void aCopyFromBeforeARestartGetsTheDelayOfItsKind(String suffix, int daysAhead, long delayMs) throws IOException {
        OneNode node = new OneNode(DISK1);
        Path copy = DISK1.path().resolve("1.0.pegasus." + (node.time.wallMs() + daysAhead * DAY_MS) + suffix);
        Path foreign = DISK1.path().resolve("notes.1" + suffix);
        for (Path path : List.of(copy, foreign)) {
            node.files.createDirectories(path);
            assertThat(node.replicas.trash().isGarbage(path)).isTrue();
        }

        node.time.advance(delayMs - 5_000);
        assertThat(node.replicas.trash().copies()).hasSize(1);
        node.time.advance(10_000);
        assertThat(node.files.list(DISK1.path()))
                .filteredOn(name -> name.endsWith(suffix))
                .containsExactly("notes.1" + suffix);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aReplicaThatIsAssignedAgainDuringItsRemovalStartsOver(boolean isDamaged) throws IOException {
        OneNode node = new OneNode(DISK1);
        node.sendDirective(P, 1, SELF, List.of());
        if (isDamaged) {
            restartWithDamagedLog(node);
        }

        node.replicas.onDirective(directive(2, 0).setGiveUp(true));
        node.sendDirective(P, 3, OneNode.OTHER, List.of(), SELF);

        assertThat(node.replicas.trash().copies()).hasSize(1);
        assertThat(node.files.exists(node.replica(P).path())).isTrue();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.LEARNER);
    }

    @Test
    void aRepeatedRemovalIsConfirmedAgain() throws IOException {
        OneNode node = nodeWithRemovedReplica();

        node.removeReplica(P, 2);

        assertThat(node.removed).containsExactly(P, P);
    }

    private static void restartWithDamagedLog(OneNode node) throws IOException {
        Path log = node.replica(P).path().resolve("log");
        node.files.setFault((operation, file) -> {
            if (file.startsWith(log)) {
                throw new IOException("bad sector");
            }
        });
        node.restart(false, false, DISK1);
        assertThat(node.replicas.find(P)).isNull();
        node.files.setFault((operation, file) -> {});
    }

    private static PartitionDirective directive(long ballot, long timeline) {
        return new PartitionDirective()
                .setGpid(Wire.gpid(P))
                .setBallot(ballot)
                .setSecondaries(List.of())
                .setLearners(List.of())
                .setApp(new AppDescription(P.appId(), "orders", 4, 3, Map.of()))
                .setMinReplicaCount(1)
                .setTimeline(new WireTimeline(timeline, -1, 0, 0, 0));
    }
}
