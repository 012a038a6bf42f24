package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.sluice.common.Ballot;
import dev.sluice.replica.mutation.Change;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.LogPosition;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RecentMutationsTest {
    @Test
    void theBallotOfTheLastCommittedMutationIsKnownWithoutTheLog() {
        Change tooLargeToKeep = new Change.Rows(List.of(new Change.RowChange(new byte[3], new byte[1 << 20])));
        RecentMutations recent =
                new RecentMutations(Limits.DEFAULT, 5, List.of(new Mutation(6, new Ballot(3), 1, tooLargeToKeep)), 1);
        recent.recoverCommittedBallot(2);
        assertThat(List.of(recent.ballotAt(4), recent.ballotAt(5), recent.ballotAt(6)))
                .containsExactly(0L, 2L, 3L);

        recent.commitTo(6);
        assertThat(recent.find(6)).isNull();
        assertThat(List.of(recent.ballotAt(5), recent.ballotAt(6))).containsExactly(0L, 3L);

        recent.restartAt(9);
        assertThat(recent.ballotAt(9)).isZero();
    }

    /** B.10: a primary proposes a publish or an epoch only if the log cannot have it yet. Decree 5 is no longer in memory. */
    @ParameterizedTest
    @CsvSource({
        "4, 9, true, " + Long.MAX_VALUE,
        "5, 9, false, 80",
        "5, 7, true, 80",
        "6, 7, false, 80",
        "7, 8, true, 80",
        "8, 8, false, 0"
    })
    void aMarkThatMayBeInTheLogIsFound(long applied, long loadId, boolean mayPublish, long epoch) {
        RecentMutations recent = withTwoLoads();

        assertThat(recent.mayPublishAfter(applied, loadId)).isEqualTo(mayPublish);
        assertThat(recent.newestEpochAfter(applied)).isEqualTo(epoch);
    }

    @Test
    void aPublishIsPendingUntilItIsCommitted() {
        RecentMutations recent = withTwoLoads();

        recent.commitTo(6);

        assertThat(recent.findUncommittedPublish()).map(Change.Publish::loadId).contains(8L);
        assertThat(recent.newestPublishedLoadId()).isEqualTo(8);
        assertThat(recent.publishesOtherLoadAfter(5, 7)).isFalse();
        assertThat(recent.publishesOtherLoadAfter(5, 8)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, 4, true", "1, 5, true", "3, 8, true", "2, 8, false", "3, 9, false"})
    void aCommitLimitIsReachedOnlyWithThatVeryMutation(long ballot, long decree, boolean isReached) {
        assertThat(withTwoLoads().reaches(new LogPosition(ballot, decree))).isEqualTo(isReached);
    }

    @Test
    void aReplacedMutationIsNotLoggedUntilItsReplacementIs() {
        RecentMutations recent = withTwoLoads();
        recent.append(List.of(noOp(9, 3)));
        assertThat(recent.holds(noOp(7, 4))).isFalse();

        recent.append(List.of(noOp(7, 4)));
        assertThat(recent.written()).isEqualTo(6);
        recent.onWritten(1);
        assertThat(recent.written()).isEqualTo(6);
        recent.onWritten(2);
        assertThat(recent.written()).isEqualTo(7);
        assertThat(recent.find(8)).isNull();
    }

    @Test
    void aCheckpointLeavesNothingOfTheOldLog() {
        RecentMutations recent = withTwoLoads();
        recent.append(List.of(noOp(9, 3)));

        recent.restartAt(6);

        assertThat(recent.isAllWritten()).isTrue();
        assertThat(recent.firstInMemory()).isEqualTo(7);
        assertThat(List.of(recent.committed(), recent.prepared(), recent.written(), recent.inherited()))
                .containsOnly(6L);
        assertThat(recent.newestPublishedLoadId()).isZero();
    }

    @Test
    void theLogGetsNoGapAndKeepsItsCommittedMutations() {
        assertThatIllegalStateException().isThrownBy(() -> withTwoLoads().append(List.of(noOp(5, 4))));
        assertThatIllegalStateException().isThrownBy(() -> withTwoLoads().append(List.of(noOp(9, 4), noOp(11, 4))));
        assertThatIllegalStateException().isThrownBy(() -> withTwoLoads().commitTo(9));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "127, 1", "128, 2", "1000, 3"})
    void aPrepareHasOneMutationAndAsManyMoreAsFit(long bytes, int mutations) {
        assertThat(withTwoLoads().slice(6, bytes)).hasSize(mutations);
    }

    private static RecentMutations withTwoLoads() {
        return new RecentMutations(Limits.DEFAULT, 5, List.of(publish(6, 7), noOp(7, 3), publish(8, 8)), 1);
    }

    private static Mutation publish(long decree, long loadId) {
        return new Mutation(decree, new Ballot(3), 1, new Change.Publish(loadId, LoadMode.MERGE, 10 * loadId, ""));
    }

    private static Mutation noOp(long decree, long ballot) {
        return new Mutation(decree, new Ballot(ballot), 0, new Change.Nothing());
    }
}
