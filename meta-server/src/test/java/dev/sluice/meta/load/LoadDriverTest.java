package dev.sluice.meta.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.bulkload.load.app.AppEvent;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.AppPhase;
import dev.sluice.bulkload.load.app.LoadChange;
import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.state.AppRecord;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.PartitionRecord;
import dev.sluice.wire.bulkload.BulkLoadControlType;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.PartitionBulkLoadState;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.LoadGoal;
import dev.sluice.wire.internal.MemberPhase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A load advances in response to replica reports. */
@SuppressWarnings("NullAway") // an unexpected null fails the test
final class LoadDriverTest extends LoadLeaderFixture {
    @Test
    void aLoadGoesFromStartToSucceedAsReplicasReport() throws Exception {
        assertThat(start().getErr().name()).isEqualTo("ERR_OK");
        await().until(() -> query().getAppStatus() == BulkLoadStatus.BLS_DOWNLOADING && directive(0) != null);
        LoadDirective download = Objects.requireNonNull(directive(0));
        assertThat(download.getGoal()).isEqualTo(LoadGoal.DOWNLOAD);

        report(0, MemberPhase.STAGED);
        await().until(() -> query().getPartitionsStatus().get(0) == BulkLoadStatus.BLS_DOWNLOADED);
        assertThat(query().getAppStatus()).isEqualTo(BulkLoadStatus.BLS_DOWNLOADING);
        report(1, MemberPhase.STAGED);
        await().until(() -> query().getAppStatus() == BulkLoadStatus.BLS_INGESTING);
        assertThat(Objects.requireNonNull(directive(1)).getGoal()).isEqualTo(LoadGoal.PUBLISH);

        report(0, MemberPhase.PUBLISHED);
        report(1, MemberPhase.PUBLISHED);
        await().until(() -> query().getAppStatus() == BulkLoadStatus.BLS_SUCCEED);
        assertThat(query().isIsBulkLoading()).isTrue();
        report(0, MemberPhase.NONE);
        report(1, MemberPhase.NONE);
        await().until(() -> !query().isIsBulkLoading());
        assertThat(query().getBulkLoadStates())
                .hasSize(PARTITIONS)
                .allSatisfy(states ->
                        assertThat(states.values()).hasSize(3).allMatch(PartitionBulkLoadState::isIsCleanedUp));
        assertThat(query().getHintMsg()).isEqualTo("app(orders) is not during bulk load, return last time result");
        assertThat(query().getErr().name()).isEqualTo("ERR_OK");
        assertThat(journal.committedCount()).as("records of a load are few").isLessThanOrEqualTo(12);
    }

    /** Replicas remember the loads of a meta group whose journal was lost, and would ignore a reused id. */
    @Test
    void loadIdsIncreaseAndAreNeverBelowTheClock() throws Exception {
        long beforeMs = loop.wallMs();
        startAndAwaitDirective();
        long first = Objects.requireNonNull(directive(0)).getLoadId();
        assertThat(first).isGreaterThanOrEqualTo(beforeMs);
        control(BulkLoadControlType.BLC_CANCEL);
        report(0, MemberPhase.NONE);
        report(1, MemberPhase.NONE);
        await().until(() -> !query().isIsBulkLoading());
        startAndAwaitDirective();
        assertThat(Objects.requireNonNull(directive(0)).getLoadId()).isGreaterThan(first);
    }

    /** B.7: a cancel also works between the last replica being staged and the automatic publish. */
    @Test
    void cancelInDownloadedLeavesNothingToPublish() throws Exception {
        startAndAwaitDirective();
        AppLoad downloading = leader.state().loads().find(1).orElseThrow();
        List<LoadChange> staged =
                List.of(new LoadChange.PartitionsStaged(List.of(stagedPartition(0), stagedPartition(1))));
        // Both are queued before the driver sees that everything is staged, so the cancel finds DOWNLOADED.
        CompletableFuture<AppPhase> phase = new CompletableFuture<>();
        loop.execute(() -> {
            var _ = leader.submit((state, wallMs) -> Decision.record(
                    true, LoadDecisions.records(downloading, staged).toArray(MetaRecord[]::new)));
            var unusedToo = leader.submit((state, wallMs) -> {
                AppLoad load = state.loads().find(1).orElseThrow();
                phase.complete(load.phase());
                return loadFaults.propose(
                        true,
                        LoadDecisions.records(
                                load,
                                load.decide(AppEvent.Kind.CANCEL, "orders").changes()));
            });
        });
        assertThat(phase.get(60, TimeUnit.SECONDS)).isEqualTo(new AppPhase.Downloaded());
        await().until(() -> query().getAppStatus() == BulkLoadStatus.BLS_CANCELED);
        assertThat(Objects.requireNonNull(directive(0)).getGoal()).isEqualTo(LoadGoal.CLEAN_UP);
        report(0, MemberPhase.NONE);
        report(1, MemberPhase.NONE);
        await().until(() -> !query().isIsBulkLoading());
        assertThat(query().getAppStatus()).isEqualTo(BulkLoadStatus.BLS_CANCELED);
    }

    /** B.18: the replicas of a dropped app have no primary, so each reports for itself. */
    @Test
    void loadOfADroppedAppIsCanceledOnceAllReplicasReportClean() throws Exception {
        startAndAwaitDirective();
        report(0, MemberPhase.STAGED);
        replay(new AppRecord.AppDropped(1, 1, 1_000));
        assertThat(Objects.requireNonNull(directive(0)).getGoal()).isEqualTo(LoadGoal.CLEAN_UP);
        for (int index = 0; index < PARTITIONS; index++) {
            reportAlone(index, N1, MemberPhase.NONE);
            reportAlone(index, N2, MemberPhase.NONE);
            reportAlone(index, N3, MemberPhase.PAUSED);
        }
        reportAlone(0, N3, MemberPhase.NONE);
        onLoop(() -> {});
        assertThat(phase()).isInstanceOf(AppPhase.CleaningUp.class);
        reportAlone(1, N3, MemberPhase.NONE);
        await().until(() -> phase() instanceof AppPhase.Ended);
        assertThat(phase().status()).isEqualTo(BulkLoadStatus.BLS_CANCELED);
    }

    /** B.7: a learner has files as well. */
    @Test
    void aCancelWaitsForLearners() throws Exception {
        replay(new PartitionRecord.PartitionsConfigured(
                2, List.of(new Configuration(new Gpid(1, 0), new Ballot(2), N1, List.of(N2)))));
        startAndAwaitDirective();
        assertThat(control(BulkLoadControlType.BLC_CANCEL).getErr().name()).isEqualTo("ERR_OK");
        report(1, MemberPhase.NONE);
        reportGroup(0, Map.of(N1, MemberPhase.NONE, N2, MemberPhase.NONE, N3, MemberPhase.PAUSED));
        onLoop(() -> {});
        assertThat(query().isIsBulkLoading()).isTrue();
        reportGroup(0, Map.of(N1, MemberPhase.NONE, N2, MemberPhase.NONE, N3, MemberPhase.NONE));
        await().until(() -> !query().isIsBulkLoading());
    }

    private AppPhase phase() {
        return leader.state().loads().find(1).orElseThrow().phase();
    }

    private static LoadChange.StagedPartition stagedPartition(int index) {
        return new LoadChange.StagedPartition(index, new Ballot(1), List.of(N1, N2, N3));
    }

    /** B.13: a single source error fails the load with that error. */
    @Test
    void aSourceErrorOfOneReplicaFailsTheLoadAndANodeErrorDoesNot() throws Exception {
        startAndAwaitDirective();
        report(0, MemberPhase.FAILED, true);
        assertThat(query().getAppStatus()).isEqualTo(BulkLoadStatus.BLS_DOWNLOADING);
        report(0, MemberPhase.FAILED, false);
        await().until(() -> query().getAppStatus() == BulkLoadStatus.BLS_FAILED);
        report(0, MemberPhase.NONE);
        report(1, MemberPhase.NONE);
        await().until(() -> !query().isIsBulkLoading());
        assertThat(query().getErr().name()).isEqualTo("ERR_CORRUPTION");
        assertThat(query().getHintMsg()).endsWith(": 1.0 on 127.0.0.1:34801: 0.sst: wrong MD5");
    }

    /** B.11: only the partition with a new member returns to downloading. */
    @Test
    void newMemberResetsOnlyItsOwnPartition() throws Exception {
        startAndAwaitDirective();
        replay(new PartitionRecord.PartitionsConfigured(
                2, List.of(new Configuration(new Gpid(1, 1), new Ballot(2), N1, List.of(N2)))));
        report(1, MemberPhase.STAGED);
        await().until(() -> query().getPartitionsStatus().get(1) == BulkLoadStatus.BLS_DOWNLOADED);
        replay(new PartitionRecord.PartitionsConfigured(
                3, List.of(new Configuration(new Gpid(1, 1), new Ballot(3), N1, List.of(N2, N3)))));
        assertThat(query().getPartitionsStatus().get(1)).isEqualTo(BulkLoadStatus.BLS_DOWNLOADING);
        report(0, MemberPhase.STAGED);
        await().until(() -> query().getPartitionsStatus().get(0) == BulkLoadStatus.BLS_DOWNLOADED);
        assertThat(query().getAppStatus()).isEqualTo(BulkLoadStatus.BLS_DOWNLOADING);
    }

    @Test
    void possiblyDeposedLeaderReportsNothingAboutLoads() throws Exception {
        startAndAwaitDirective();
        journal.setLeaseValid(false);
        assertThat(query().getErr().name()).isEqualTo("ERR_FORWARD_TO_OTHERS");
        assertThat(clear().getErr().name()).isEqualTo("ERR_FORWARD_TO_OTHERS");
        journal.setLeaseValid(true);
        assertThat(query().getAppStatus()).isEqualTo(BulkLoadStatus.BLS_DOWNLOADING);
    }
}
