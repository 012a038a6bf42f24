package dev.sluice.replica.lifecycle;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.DISK2;
import static dev.sluice.replica.driver.OneNode.SELF;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem.Operation;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.driver.OneNode;
import dev.sluice.replica.storage.Throttle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves the only replica of a partition between two simulated disks of 10 MB. */
class ReplicaMoverTest {
    private static final Gpid P = new Gpid(1, 0);

    private OneNode node = new OneNode(DISK1);
    private ReplicaMover mover = node.replicas.newMover(Throttle.NONE);

    ReplicaMoverTest() throws IOException {}

    @Test
    void anAddedDiskGetsItsShareAndThenNothingMoves() throws IOException {
        start(5);
        tick(60);
        assertThat(node.files.list(DISK1.path())).hasSize(3);
        List<String> moved = node.files.list(DISK2.path());
        assertThat(moved).hasSize(2);

        tick(60);
        assertThat(node.files.list(DISK2.path())).isEqualTo(moved);
    }

    @Test
    void aReplicaLeavesAFullDiskWithItsLatestWritesAndLinksAndWaitsForANewBallot() throws IOException {
        start(1);
        Path staged = node.replica(P).path().resolve("staged");
        fill(staged, 100);
        node.files.link(staged, staged.resolveSibling("ingested"));
        fill(DISK1.path().resolve("others"), 8_700_000);
        tick(2);
        put("during the copy");
        tick(5);

        Path target = DISK2.path().resolve("1.0");
        assertThat(node.replica(P).path()).isEqualTo(target);
        assertThat(node.files.list(DISK1.path())).containsExactly("others");
        assertThat(node.files.isSameFile(target.resolve("staged"), target.resolve("ingested")))
                .isTrue();
        assertThat(node.replica(P).view().serving()).isFalse();
        assertThat(node.report(P).isWantsNewBallot()).isTrue();
        assertThat(node.report(P).getBallot()).isEqualTo(2);
        assertServes(3, "before", "during the copy");
        assertThat(node.report(P).isWantsNewBallot()).isFalse();
    }

    @Test
    void replicasDoNotReturnWhenAShortageEnds() throws IOException {
        start(2);
        fill(DISK1.path().resolve("others"), 9_500_000);
        tick(20);
        assertThat(node.replicas.countIn(DISK2)).isEqualTo(2);
        node.files.delete(DISK1.path().resolve("others"));
        node.sendDirective(P, 3, SELF, List.of());
        node.time.advance(3_700_000);
        tick(20);
        assertThat(node.replicas.countIn(DISK2)).isEqualTo(2);
    }

    @Test
    void nothingMovesBetweenEquallyFullDisks() throws IOException {
        start(3);
        fill(DISK1.path().resolve("others"), 9_200_000);
        fill(DISK2.path().resolve("others"), 9_000_000);
        tick(20);
        assertThat(node.replicas.countIn(DISK2)).isZero();
    }

    @Test
    void aSickDiskReceivesNothingUntilItHasRecovered() throws IOException {
        start(2);
        node.disks.avoid(Set.of(), Set.of(DISK2));
        tick(20);
        assertThat(node.replicas.countIn(DISK2)).isZero();

        node.disks.avoid(Set.of(), Set.of());
        tick(2);
        assertThat(List.of(DISK1, DISK2)).allMatch(node.disks::isMoving);
        tick(20);
        assertThat(node.replicas.countIn(DISK2)).isOne();
        assertThat(List.of(DISK1, DISK2)).noneMatch(node.disks::isMoving);
    }

    @Test
    void aMoveToAHungDiskDoesNotDelayTheMoveToAnother() throws IOException {
        DataDirectory third = new DataDirectory("three", Path.of("/disk3"));
        start(1);
        node.files.setCapacityBytes(third.path(), 5_000_000);
        node.restart(false, false, DISK1, DISK2, third);
        node.sendDirective(P, 3, SELF, List.of());
        mover = node.replicas.newMover(Throttle.NONE);
        fill(DISK1.path().resolve("others"), 8_700_000);
        node.hung = DISK2;
        tick(10);
        assertThat(node.replicas.countIn(DISK1)).isOne();

        node.disks.avoid(Set.of(DISK2), Set.of(DISK2));
        tick(10);

        assertThat(node.replicas.countIn(third)).isOne();
        assertThat(node.disks.usable()).noneMatch(node.disks::isMoving);
        assertServes(4, "before");
    }

    /** Otherwise the meta leader would not replace a member that waits for the hung disk. */
    @Test
    void aReplicaThatIsClosedForAMoveDependsOnBothDisks() throws IOException {
        start(1);
        fill(DISK1.path().resolve("others"), 8_700_000);
        tick(2);
        node.hung = DISK1;
        tick(5);

        assertThat(node.replica(P).isClosed()).isTrue();
        assertThat(node.replicas.partitionsIn(DISK1)).containsExactly(P);
        assertThat(node.replicas.partitionsIn(DISK2)).containsExactly(P);
    }

    /** Fails one disk operation of the move, or loses power at it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFaultAtAnyStepLeavesOneCompleteReplica(boolean losesPower) throws IOException {
        int step = 0;
        for (boolean hasFailed = true; hasFailed; step++) {
            node = new OneNode(DISK1);
            start(1);
            node.files.setCapacityBytes(DISK1.path(), 100_000);
            fill(DISK1.path().resolve("others"), (int) node.files.usableBytes(DISK1.path()) - 12_000);
            int[] left = {step};
            node.files.setFault((operation, path) -> {
                boolean counts =
                        path.startsWith(DISK2.path()) || path.equals(DISK1.path()) || operation == Operation.RENAME;
                if ((counts && left[0]-- == 0) || (losesPower && left[0] < 0)) {
                    throw new IOException("Input/output error");
                }
            });
            tick(5);
            hasFailed = left[0] < 0;
            node.files.setFault((operation, path) -> {});
            if (losesPower) {
                node.replicas.all().forEach(replica -> replica.loop().execute(replica::close));
                node.time.advance(1);
                node.files.crash(new Random(step));
                node.restart(true, false, DISK1, DISK2);
            }
            node.files.setCapacityBytes(DISK1.path(), 10_000_000);
            node.runHousekeeping();

            assertServes(3, "before");
            assertThat(has(DISK1) ^ has(DISK2)).as("step %d", step).isTrue();
            assertThat(hasFailed || has(DISK2)).isTrue();
        }
        assertThat(step).isGreaterThan(20);
    }

    private boolean has(DataDirectory disk) {
        return node.files.exists(disk.path().resolve("1.0"));
    }

    /** Creates replicas on the first disk, makes them durable, and restarts with both disks. */
    private void start(int replicas) throws IOException {
        for (int index = 0; index < replicas; index++) {
            node.sendDirective(new Gpid(1, index), 1, SELF, List.of());
        }
        put("before");
        node.files.setCapacityBytes(DISK2.path(), 10_000_000);
        node.restart(false, false, DISK1, DISK2);
        for (int index = 0; index < replicas; index++) {
            node.sendDirective(new Gpid(1, index), 2, SELF, List.of());
        }
        mover = node.replicas.newMover(Throttle.NONE);
    }

    private void tick(int seconds) {
        for (int i = 0; i < seconds; i++) {
            node.disks.usable().forEach(node.disks::check);
            mover.onTick();
            node.time.advance(700);
        }
    }

    private void put(String key) {
        assertThat(node.put(P, key(key), new byte[20]).name()).isEqualTo("ERR_OK");
    }

    private void assertServes(long ballot, String... keys) {
        node.sendDirective(P, ballot, SELF, List.of());
        put("afterwards");
        for (String key : keys) {
            assertThat(node.replica(P).rows().get(key(key))).as(key).isNotNull();
        }
    }

    private static byte[] key(String text) {
        return StoredKey.of(text.getBytes(UTF_8), new byte[0]);
    }

    private void fill(Path path, int bytes) throws IOException {
        try (FileSystem.File file = node.files.create(path)) {
            file.write(ByteBuffer.allocate(bytes), 0);
        }
    }
}
