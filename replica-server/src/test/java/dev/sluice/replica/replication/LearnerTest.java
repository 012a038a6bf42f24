package dev.sluice.replica.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.mutation.Change.Rows;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.replication.PrepareAnswer.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a learner whose primary lost its last proposal in a crash, kept its ballot, and proposed another mutation at the same decree. The
 * learner has the lost mutation in its log, and has sent a new learn request.
 */
final class LearnerTest {
    private static final HostPort SELF = new HostPort("10.0.0.1", 34801);
    private static final HostPort PRIMARY = new HostPort("10.0.0.2", 34801);
    private static final Ballot BALLOT = new Ballot(5);
    private static final long FIRST_LEARN_ID = 8;
    private static final long LEARN_ID = 9;
    private static final Mutation LOST = mutation(3, 30, "lost");
    private static final Mutation PROPOSED_AFTER = mutation(3, 31, "proposed after");

    private final List<Mutation> committed = new ArrayList<>();
    private final List<Outcome> answers = new ArrayList<>();
    private final List<CatchUpRequest> asked = new ArrayList<>();
    private final List<Mutation> appended = new ArrayList<>();
    private long lastAppend;
    private Role learner;

    @BeforeEach
    void relearnWithTheLostProposalInTheLog() {
        RecentMutations recentMutations = new RecentMutations(
                Limits.DEFAULT, 0, List.of(mutation(1, 10, "one"), mutation(2, 20, "two")), FIRST_LEARN_ID - 1);
        recentMutations.commitTo(2);
        learner = Role.initial(SELF, recentMutations, Limits.DEFAULT);
        perform(learner.onDirective(new Configuration(BALLOT, PRIMARY, List.of(), List.of(SELF), 1), 0));
        perform(learner.onLearned(FIRST_LEARN_ID, new LearnAnswer.Log(List.of(), 3), 0));
        prepare(FIRST_LEARN_ID, List.of(LOST), 2);
        assertThat(appended).containsExactly(LOST);
        assertThat(answers).containsExactly(Outcome.OK);

        perform(learner.onTick(20_000));
        perform(learner.onLearned(LEARN_ID, new LearnAnswer.Log(List.of(), 3), 20_000));
        appended.clear();
        answers.clear();
    }

    @Test
    void anotherProposalOfTheSameDecreeAndBallotReplacesTheLostOne() {
        prepare(LEARN_ID, List.of(PROPOSED_AFTER), 3);
        assertThat(appended).containsExactly(PROPOSED_AFTER);
        assertThat(committed).containsExactly(PROPOSED_AFTER);
    }

    @Test
    void aCommitPointDoesNotCommitALostProposal() {
        prepare(LEARN_ID, List.of(), 3);
        assertThat(committed).isEmpty();
        assertThat(answers).containsExactly(Outcome.GAP);

        prepare(LEARN_ID, List.of(PROPOSED_AFTER), 3);
        assertThat(committed).containsExactly(PROPOSED_AFTER);
    }

    /** The unapplied mutation is already committed in its history, so a log tail would never resend it. */
    @Test
    void aReplicaThatFailedToApplyLearnedMutationsNeedsACheckpointDespiteLaterDirectives() {
        perform(learner.onFailure("mutation 2 cannot be applied", 20_000));
        perform(learner.onDirective(new Configuration(BALLOT, PRIMARY, List.of(), List.of(), 1), 20_100));
        assertThat(learner.name()).isEqualTo(RoleName.ERROR);
        perform(learner.onDirective(new Configuration(BALLOT, PRIMARY, List.of(), List.of(SELF), 1), 20_200));
        assertThat(learner.name()).isEqualTo(RoleName.LEARNER);
        assertThat(asked.get(asked.size() - 1).needsCheckpoint()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "an earlier learn request, 5, 10.0.0.2, true, 8",
        "an earlier ballot, 4, 10.0.0.2, true, 9",
        "another primary, 5, 10.0.0.3, true, 9",
        "an earlier membership, 5, 10.0.0.2, false, 9",
    })
    void aStrayPrepareIsRefused(String origin, long ballot, String host, boolean toLearner, long learnId) {
        Prepare stray =
                new Prepare(0, new Ballot(ballot), new HostPort(host, 34801), List.of(LOST), 3, toLearner, learnId, 3);

        perform(learner.onPrepare(1, stray, 20_000));

        assertThat(committed).as(origin).isEmpty();
        assertThat(answers).hasSize(1).doesNotContain(Outcome.OK);
    }

    @Test
    void aPrepareThatOvertakesTheLearnReplyIsNotApplied() {
        perform(learner.onTick(40_000));

        prepare(LEARN_ID + 1, List.of(PROPOSED_AFTER), 3);

        assertThat(appended).isEmpty();
        assertThat(answers).containsExactly(Outcome.GAP);
    }

    @Test
    void manyLatePreparesOfOneRequestProlongTheWaitOnce() {
        asked.clear();
        for (int i = 0; i < 3; i++) {
            prepare(FIRST_LEARN_ID, List.of(), 2);
        }

        perform(learner.onTick(28_000));

        assertThat(asked).hasSize(1);
    }

    @Test
    void theReplyToAnEarlierLearnRequestIsIgnored() {
        perform(learner.onTick(40_000));

        perform(learner.onLearned(LEARN_ID, new LearnAnswer.Log(List.of(LOST), 4), 40_000));

        assertThat(committed).isEmpty();
    }

    @Test
    void aLateCheckpointVoidsTheProgressSince() {
        prepare(LEARN_ID, List.of(PROPOSED_AFTER), 3);

        perform(learner.onLearned(FIRST_LEARN_ID, new LearnAnswer.Installed(2), 20_000));
        prepare(LEARN_ID, List.of(), 3);
        assertThat(answers).containsExactly(Outcome.OK, Outcome.GAP);

        committed.clear();
        prepare(LEARN_ID, List.of(PROPOSED_AFTER), 2);
        assertThat(committed).isEmpty();
    }

    @Test
    void aCommitPointDoesNotReachBeyondTheMutationsThatWereCompared() {
        prepare(LEARN_ID, List.of(mutation(2, 20, "two")), 3);

        assertThat(committed).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, SECONDARY", "false, PRIMARY"})
    void aPrepareForALearnerIsRefusedByAMember(boolean isSecondary, RoleName role) {
        perform(learner.onDirective(
                new Configuration(
                        new Ballot(6),
                        isSecondary ? PRIMARY : SELF,
                        List.of(isSecondary ? SELF : PRIMARY),
                        List.of(),
                        1),
                0));

        perform(learner.onPrepare(
                1, new Prepare(0, new Ballot(7), PRIMARY, List.of(PROPOSED_AFTER), 3, true, LEARN_ID, 3), 0));

        assertThat(answers).containsExactly(Outcome.NOT_IN_ROLE);
        assertThat(learner.name()).isEqualTo(role);
    }

    /** The driver installs a downloaded checkpoint only if the role still waits for it. */
    @Test
    void aPromotedLearnerWantsNoCheckpoint() {
        assertThat(learner.awaitsLearnReply(LEARN_ID)).as("already answered").isFalse();
        perform(learner.onTick(40_000));

        perform(learner.onDirective(new Configuration(BALLOT.next(), PRIMARY, List.of(SELF), List.of(), 1), 40_000));

        assertThat(learner.awaitsLearnReply(LEARN_ID + 1)).isFalse();
    }

    private void prepare(long learnId, List<Mutation> mutations, long lastCommitted) {
        perform(learner.onPrepare(
                1, new Prepare(0, BALLOT, PRIMARY, mutations, lastCommitted, true, learnId, 3), 10_000));
    }

    /** Performs the step. Appends complete immediately. */
    private void perform(Step step) {
        learner = step.next();
        long appendedBefore = lastAppend;
        for (Effect effect : step.effects()) {
            if (effect instanceof Effect.Append append) {
                appended.addAll(append.mutations());
                lastAppend = append.sequence();
            } else if (effect instanceof Effect.Commit commit) {
                committed.add(commit.mutation());
            } else if (effect instanceof Effect.RequestCatchUp catchUp) {
                asked.add(catchUp.catchUp());
            } else if (effect instanceof Effect.Answer answer) {
                answers.add(answer.answer().outcome());
            }
        }
        if (lastAppend > appendedBefore) {
            perform(learner.onLogWritten(lastAppend, 10_000));
        }
    }

    private static Mutation mutation(long decree, long timestampUs, String row) {
        return new Mutation(
                decree, BALLOT, timestampUs, new Rows(List.of(new RowChange(row.getBytes(UTF_8), new byte[0]))));
    }
}
