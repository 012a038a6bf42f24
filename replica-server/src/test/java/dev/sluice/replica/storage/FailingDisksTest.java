package dev.sluice.replica.storage;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.DISK2;
import static dev.sluice.replica.driver.OneNode.OTHER;
import static dev.sluice.replica.driver.OneNode.SELF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.driver.OneNode;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException.Kind;
import dev.sluice.replica.replication.Prepare;
import dev.sluice.wire.internal.PrepareReply;
import dev.sluice.wire.internal.ReplicaOnDisk;
import dev.sluice.wire.internal.ReplicaRole;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests replicas on disks that fail, are full, are missing, or return corrupt data. */
class FailingDisksTest {
    private static final Gpid P = new Gpid(1, 0);
    private static final Gpid Q = new Gpid(1, 1);
    private static final byte[] VALUE = new byte[20];

    private final OneNode node;

    FailingDisksTest() throws IOException {
        node = new OneNode(DISK1, DISK2);
    }

    @Test
    void replicasAreSpreadOverTheDisksAndFoundThereAgain() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        node.sendDirective(Q, 1, SELF, List.of());
        assertThat(node.replicas.countIn(DISK1)).isEqualTo(1);
        assertThat(node.replicas.countIn(DISK2)).isEqualTo(1);
        assertThat(node.put(P, key("a"), VALUE)).isEqualTo(ErrorCode.ERR_OK);

        node.restart(false, false, DISK1, DISK2);

        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.replica(P).rows().get(key("a"))).isEqualTo(VALUE);
        assertThat(node.replica(P).path()).isNotEqualTo(node.replica(Q).path());
    }

    @Test
    void aReplicaReportsItsAppSoThatALostMetaGroupCanBeRebuilt() throws IOException {
        node.sendDirective(P, 7, SELF, List.of());
        node.restart(true, false, DISK1, DISK2);

        var asked = node.replicas.onDisk();
        node.time.advance(10);
        List<ReplicaOnDisk> found = asked.join();

        assertThat(found).hasSize(1);
        assertThat(found.get(0).getBallot()).isEqualTo(7);
        assertThat(found.get(0).getApp().getAppId()).isEqualTo(1);
        assertThat(found.get(0).getApp().getAppName()).isEqualTo("orders");
        assertThat(found.get(0).getApp().getPartitionCount()).isEqualTo(8);
        assertThat(found.get(0).getApp().getMaxReplicaCount()).isEqualTo(3);
        assertThat(found.get(0).getApp().getEnvs()).containsEntry("env", "value");
    }

    @Test
    void anUnwritableLogWaitsForItsDiskWhileReadsContinue() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        Path disk = parent(node.replica(P).path());
        assertThat(node.put(P, key("before"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.faults.failWritesAfter(disk, 10);

        assertThat(node.put(P, key("late"), VALUE)).isEqualTo(ErrorCode.ERR_TIMEOUT);

        assertThat(node.disks.refusal(disk))
                .contains("the mutation log cannot be written")
                .contains(disk.toString());
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.PRIMARY);
        assertThat(node.replica(P).view().serving()).isTrue();
        assertThat(node.replica(P).rows().get(key("before"))).isEqualTo(VALUE);
        assertThat(node.put(P, key("refused"), VALUE)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);

        node.faults.clearFaults();
        node.runHousekeeping();
        node.runHousekeeping(); // the last error occurred before the disk was repaired, but is recorded afterwards

        assertThat(node.put(P, key("after"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        assertThat(node.replica(P).rows().get(key("late"))).isEqualTo(VALUE);
        assertThat(node.replica(P).rows().get(key("after"))).isEqualTo(VALUE);
        node.restart(false, false, DISK1, DISK2);
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.replica(P).rows().get(key("late"))).isEqualTo(VALUE);
    }

    /** Replicas on other disks share the loop. */
    @Test
    void theEventLoopDoesNotBlockOnWritingTheCommitHint() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        node.time.advance(2_000);
        ReplicaDirectory directory =
                new ReplicaDirectory(node.files, node.replica(P).path());
        CommitHint before = directory.readCommitted();
        List<Runnable> waiting = new ArrayList<>();
        node.maintenance = waiting::add;

        assertThat(node.put(P, key("a"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.time.advance(2_000);
        assertThat(directory.readCommitted()).isEqualTo(before);
        assertThat(node.put(P, key("b"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.time.advance(2_000);
        assertThat(waiting).as("the newest is enough").hasSize(1);

        waiting.forEach(Runnable::run);
        assertThat(directory.readCommitted())
                .extracting(CommitHint::decree)
                .isEqualTo(node.replica(P).committedDecree());
    }

    /** Like RocksDB after an error other than a full disk, the engine rejects writes until it is reopened. */
    @Test
    void anUnwritableEngineServesReadsAndReopensWithAllAcknowledgedWritesAfterDiskRepair() {
        node.sendDirective(P, 1, SELF, List.of());
        Path disk = parent(node.replica(P).path());
        assertThat(node.put(P, key("unflushed"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.faults.failWrites(disk.resolve("probe.tmp"));
        node.enginesBreak = true;

        assertThat(node.put(P, key("late"), VALUE)).isEqualTo(ErrorCode.ERR_TIMEOUT);

        node.time.advance(20_000);
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.PRIMARY);
        assertThat(node.replica(P).rows().get(key("unflushed"))).isEqualTo(VALUE);
        assertThat(node.put(P, key("refused"), VALUE)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);

        node.enginesBreak = false;
        node.faults.clearFaults();
        node.runHousekeeping();
        node.time.advance(8_000);

        assertThat(node.replica(P).view().serving()).isTrue();
        assertThat(node.put(P, key("after"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        for (String each : List.of("unflushed", "late", "after")) {
            assertThat(node.replica(P).rows().get(key(each))).as(each).isEqualTo(VALUE);
        }
        assertThat(node.replica(P).rows().get(key("refused"))).isNull();
    }

    /** More than the minimum is free, but less than the flush needs. Reopening would only interrupt reads. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SuppressWarnings("ReferenceEquality")
    void anEngineIsReopenedOnlyIfItsFlushFitsAndStillFails(boolean recoversByItself) throws IOException {
        node.enginesRecover = recoversByItself;
        node.sendDirective(P, 1, SELF, List.of());
        Path filler = parent(node.replica(P).path()).resolve("filler");
        byte[] value = new byte[100_000];
        for (int i = 0; i < 30; i++) {
            assertThat(node.put(P, key("k" + i), value)).isEqualTo(ErrorCode.ERR_OK);
        }
        node.enginesBreak = true;
        try (var file = node.files.create(filler)) {
            file.write(ByteBuffer.allocate(5_000_000), 0);
        }
        Engine failed = node.replica(P).engine();

        runFor(30);
        assertThat(node.replica(P).engine()).isSameAs(failed);
        assertThat(node.replica(P).view().serving()).isTrue();
        assertThat(node.put(P, key("refused"), VALUE)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);

        node.enginesBreak = false;
        node.files.delete(filler);
        runFor(10);
        assertThat(node.put(P, key("after"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        assertThat(node.replica(P).rows().get(key("k29"))).isEqualTo(value);
        assertThat(node.replica(P).engine() == failed).isEqualTo(recoversByItself);
    }

    private void runFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            node.runHousekeeping();
            node.time.advance(1_000);
        }
    }

    /** Two partitions share a loop, and a write stall in one does not block the other. */
    @Test
    void aPartitionWaitingForItsEngineAsksClientsToRetryAndBlocksNoOthers() {
        node.sendDirective(P, 1, SELF, List.of());
        node.sendDirective(Q, 1, SELF, List.of());
        node.busy = node.replica(P).path();

        assertThat(node.put(P, key("1"), VALUE)).isEqualTo(ErrorCode.ERR_TIMEOUT);
        assertThat(node.put(Q, key("1"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        assertThat(node.put(P, key("2"), VALUE)).isEqualTo(ErrorCode.ERR_CAPACITY_EXCEEDED);
        node.busy = null;
        node.time.advance(300);

        assertThat(node.replica(P).rows().get(key("1"))).isEqualTo(VALUE);
        assertThat(node.put(P, key("2"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
    }

    /** This holds however rarely the disk is measured. */
    @Test
    void writesAreRefusedBeforeTheyFillTheDisk() {
        node.sendDirective(P, 1, SELF, List.of());
        byte[] value = new byte[100_000];
        int written = 0;
        while (written < 100 && node.put(P, key("k" + written), value) == ErrorCode.ERR_OK) {
            written++;
        }

        // 9 of 10 MB may be written, and each row counts twice: for the log and for its flush.
        assertThat(written).isBetween(40, 45);
        assertThat(node.put(P, key("more"), value)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);
        assertThat(node.disks.refusal(node.replica(P).path())).contains("expected at least 10 %");
    }

    /** The disk has filled up since it was last measured. With space left, another node should try the load. */
    @ParameterizedTest
    @CsvSource({"1, PRIMARY", "10000000, ERROR"})
    void aPrimaryWithoutSpaceForALoadStaysIfItsDiskIsFull(long capacityBytes, ReplicaRole expected) {
        node.sendDirective(P, 1, SELF, List.of());
        node.sendDirective(P, 2, SELF, List.of(OTHER));
        node.files.setCapacityBytes(node.disks.of(node.replica(P).path()).path(), capacityBytes);

        node.failForNodeProblem(P, "load 2: needs 20000000 bytes");
        node.time.advance(100);

        assertThat(node.report(P).getRole()).isEqualTo(expected);
    }

    /** A primary fails on a disk error during a load, just as the leader removes the other member. */
    @Test
    void aMemberFailedByALoadRecoversOnceItIsTheLastMember() {
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.put(P, key("before"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.sendDirective(P, 2, SELF, List.of(OTHER));
        node.failForNodeProblem(P, "load 2: the disk is full");
        node.time.advance(100);
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).as("another has the data").isEqualTo(ReplicaRole.ERROR);

        node.sendDirective(P, 3, SELF, List.of());
        node.runHousekeeping();

        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.PRIMARY);
        assertThat(node.replica(P).rows().get(key("before"))).isEqualTo(VALUE);
    }

    @Test
    void aMemberWhoseDiskFailsWaitsForTheLeaderToMakeItALearnerAndLearnsNothingMeanwhile() {
        node.sendDirective(P, 1, SELF, List.of());
        node.sendDirective(P, 2, OTHER, List.of(SELF));
        Path disk = parent(node.replica(P).path());
        node.failForNodeProblem(P, "load 2: the disk fails");
        node.disks.markFailed(disk, "load 2: the disk fails");
        node.time.advance(100);
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        node.faults.failWrites(disk);
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).as("others have the data").isEqualTo(ReplicaRole.ERROR);

        node.sendDirective(P, 3, OTHER, List.of(), SELF);

        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.LEARNER);
        assertThat(node.report(P).getMessage())
                .contains("cannot start learning")
                .contains(disk.toString());
        node.faults.clearFaults();
        node.runHousekeeping();
        node.time.advance(1_000);
        assertThat(node.report(P).getMessage()).contains("did not serve the learn request");
    }

    /** The member appears unreachable, so the group continues without it. Reporting a nearly full disk would block writes. */
    @Test
    void aMemberWhoseDiskIsGoneAnswersNothingUntilItIsBack() {
        node.sendDirective(P, 2, OTHER, List.of(SELF));
        assertThat(prepare(1)).isEqualTo(ErrorCode.ERR_OK);
        node.faults.failWrites(parent(node.replica(P).path()));
        node.disks.markFailed(node.replica(P).path(), "cannot be measured");
        node.runHousekeeping();

        assertThat(prepare(2)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);

        node.faults.clearFaults();
        node.runHousekeeping();
        assertThat(prepare(3)).isEqualTo(ErrorCode.ERR_OK);
    }

    /** Sends an empty prepare and returns the reply's error code. */
    private ErrorCode prepare(long messageId) {
        ErrorCode[] answer = {ErrorCode.ERR_TIMEOUT};
        node.prepare(P, new Prepare(messageId, new Ballot(2), OTHER, List.of(), 0, false, 0, 0), new Responder<>() {
            @Override
            public void reply(PrepareReply reply) {
                answer[0] = reply.isNearlyFull() ? ErrorCode.ERR_CAPACITY_EXCEEDED : Wire.error(reply.getErr());
            }

            @Override
            public void fail(ErrorCode error) {
                answer[0] = error;
            }
        });
        node.time.advance(100);
        return answer[0];
    }

    @Test
    void aDiskThatIsNearlyFullTakesNoWritesAndNoReplicas() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        Path disk = parent(node.replica(P).path());
        nearlyFill(disk);

        assertThat(node.put(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);
        assertThat(node.putAtomically(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_DISK_INSUFFICIENT);
        node.sendDirective(Q, 1, SELF, List.of());
        assertThat(node.replica(Q).path().getParent()).isNotEqualTo(disk);
        node.files.delete(disk.resolve("filler"));
        node.runHousekeeping();
        assertThat(node.put(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        assertThat(node.putAtomically(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
    }

    @Test
    void aPrimaryRejectedByFullDisksRequestsANewBallotOnceSpaceIsFreed() throws IOException {
        nearlyFill(DISK1.path());
        nearlyFill(DISK2.path());
        node.sendDirective(P, 1, SELF, List.of(OTHER));
        node.sendDirective(P, 1, SELF, List.of(OTHER));
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        assertThat(node.report(P).isWantsNewBallot()).isFalse();

        node.files.delete(DISK1.path().resolve("filler"));
        node.runHousekeeping();
        node.sendDirective(P, 1, SELF, List.of(OTHER));
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        assertThat(node.report(P).isWantsNewBallot()).isTrue();

        node.sendDirective(P, 2, SELF, List.of(OTHER));
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.PRIMARY);
    }

    /** By {@code reject_write_when_disk_insufficient = false}. */
    @Test
    void writesContinueOnANearlyFullDiskIfConfigured() throws IOException {
        ReplicaSettings usual = node.settings;
        node.settings = new ReplicaSettings(
                usual.limits(),
                usual.flushIntervalMs(),
                usual.flushBytes(),
                usual.logReserveBytes(),
                usual.logFsync(),
                false,
                usual.expiry(),
                usual.retention(),
                usual.compaction());
        node.restart(false, false, DISK1, DISK2);
        node.sendDirective(P, 1, SELF, List.of());
        Path disk = parent(node.replica(P).path());
        nearlyFill(disk);

        assertThat(node.disks.refusal(disk)).isNotNull();
        assertThat(node.put(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        assertThat(node.replica(P).rows().get(key("k"))).isEqualTo(VALUE);
    }

    @Test
    void aReplicaThatMayBeOnAMissingDiskIsNotRecreatedAsAMember() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        node.restart(false, true, DISK2);
        node.sendDirective(P, 4, SELF, List.of());

        assertThat(node.replicas.find(P)).isNull();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        assertThat(node.report(P).getMessage()).contains("missing or partly unreadable data directory");
        node.sendDirective(P, 5, OTHER, List.of(), SELF);
        assertThat(node.report(P).getRole()).as("a learner begins with nothing").isEqualTo(ReplicaRole.LEARNER);
    }

    @Test
    void aLogWithDamageInItsMiddleIsMovedAsideAndDeletedLater() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        for (int i = 0; i < 20; i++) {
            node.put(P, key("k" + i), VALUE);
        }
        Path path = node.replica(P).path();
        node.restart(false, false, DISK1, DISK2);
        var closed = node.replicas.closeAll();
        node.time.advance(1_000);
        closed.join();
        flip(path.resolve("log"), 400);
        node.restart(false, false, DISK1, DISK2);

        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.report(P).getMessage()).contains("is damaged at offset").contains(path.toString());
        node.sendDirective(P, 2, OTHER, List.of(), SELF);

        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.LEARNER);
        assertThat(aside(path, ".err")).hasSize(1);
        node.time.advance(OneNode.DAMAGED_MS + 2_000);
        assertThat(aside(path, ".err")).isEmpty();
        assertThat(node.files.exists(path)).isTrue();
    }

    /** The replica is neither treated as corrupt nor rebuilt, because a new copy would need more disk space. */
    @Test
    void aReplicaBlockedByAFullDiskOpensOnceSpaceIsFreed() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.put(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        Path path = node.replica(P).path();
        nearlyFill(parent(path));
        var closed = node.replicas.closeAll();
        node.time.advance(1_000);
        closed.join();
        flip(path.resolve("log"), 40); // simulates a failure to write
        node.restart(false, false, DISK1, DISK2);

        node.sendDirective(P, 2, OTHER, List.of(), SELF);
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        node.removeReplica(P, 0);
        assertThat(node.removed).as("told so under an old ballot").isEmpty();

        flip(path.resolve("log"), 40);
        node.files.delete(parent(path).resolve("filler"));
        node.runHousekeeping();
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.LEARNER);
        assertThat(node.replica(P).rows().get(key("k"))).isEqualTo(VALUE);
        assertThat(aside(path, ".err")).isEmpty();
    }

    /** The leader no longer lists the replica, because others have replaced it. */
    @Test
    void aReplicaWithoutADirectiveIsOpenedToo() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.put(P, key("k"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        Path path = node.replica(P).path();
        nearlyFill(parent(path));
        var closed = node.replicas.closeAll();
        node.time.advance(1_000);
        closed.join();
        flip(path.resolve("log"), 40);
        node.restart(false, false, DISK1, DISK2);
        assertThat(node.replicas.find(P)).as("while its disk is full").isNull();

        flip(path.resolve("log"), 40);
        node.files.delete(parent(path).resolve("filler"));
        node.runHousekeeping();
        assertThat(node.replica(P).path()).isEqualTo(path);
    }

    @Test
    void aRemovedReplicaIsRenamedImmediatelyAndDeletedAfterTheDelayAcrossRestarts() throws IOException {
        node.sendDirective(P, 1, SELF, List.of());
        Path path = node.replica(P).path();
        node.removeReplica(P, 1);

        assertThat(node.removed).containsExactly(P);
        assertThat(node.files.exists(path)).isFalse();
        assertThat(aside(path, ".gar")).hasSize(1);
        node.time.advance(OneNode.GIVEN_UP_MS / 2);
        node.restart(true, false, DISK1, DISK2);
        node.time.advance(OneNode.GIVEN_UP_MS / 2 - 5_000);
        assertThat(aside(path, ".gar")).hasSize(1);
        node.time.advance(5_000);
        assertThat(aside(path, ".gar")).isEmpty();
    }

    @Test
    void corruptionFoundByAReadFailsTheMemberAndItRelearnsBesideTheOldCopy() throws IOException {
        node.sendDirective(P, 1, OTHER, List.of(SELF));
        Path path = node.replica(P).path();
        node.readsFind = Kind.DAMAGE;
        assertThatThrownBy(() -> node.replica(P).rows().get(key("k"))).hasMessageContaining("block 7");
        node.time.advance(500);
        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.ERROR);
        assertThat(node.report(P).getMessage()).contains("block 7 is damaged");
        node.readsFind = null;

        node.sendDirective(P, 2, OTHER, List.of(), SELF);

        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.LEARNER);
        assertThat(aside(path, ".err")).hasSize(1);
    }

    @Test
    void theLastCopyStaysInServiceAndReportsCorruptionFoundByARead() {
        node.sendDirective(P, 1, SELF, List.of());
        node.put(P, key("k"), VALUE);
        node.readsFind = Kind.DAMAGE;
        assertThatThrownBy(() -> node.replica(P).rows().snapshot()).hasMessageContaining("block 7");
        node.time.advance(500);
        node.readsFind = null;

        assertThat(node.report(P).getRole()).isEqualTo(ReplicaRole.PRIMARY);
        assertThat(node.report(P).getMessage())
                .contains("is damaged, but holds the only copy of the data")
                .contains("block 7");
        assertThat(node.replica(P).rows().get(key("k"))).isEqualTo(VALUE);
        assertThat(node.put(P, key("more"), VALUE)).isEqualTo(ErrorCode.ERR_OK);
        node.sendDirective(P, 2, SELF, List.of(OTHER));
        assertThat(node.report(P).getRole())
                .as("the other has not shown yet that it has the data")
                .isEqualTo(ReplicaRole.PRIMARY);
    }

    private void nearlyFill(Path disk) throws IOException {
        try (var file = node.files.create(disk.resolve("filler"))) {
            file.write(ByteBuffer.allocate(9_500_000), 0);
        }
        node.runHousekeeping();
    }

    private void flip(Path directory, int offset) throws IOException {
        Path segment = directory.resolve(node.files.list(directory).get(0));
        try (var file = node.files.open(segment)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            file.read(one, offset);
            file.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ 0x55)}), offset);
        }
    }

    private List<String> aside(Path replica, String suffix) {
        return node.files.list(parent(replica)).stream()
                .filter(name -> name.startsWith(replica.getFileName() + ".") && name.endsWith(suffix))
                .toList();
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent(), "a replica lies in a data directory");
    }

    private static byte[] key(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
