package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Change;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.replication.PrepareAnswer.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PeerTest {
    private static final HostPort LEARNER = new HostPort("10.0.0.3", 34801);

    private final Peer.Sender primary = new NewPrimary(
            new HostPort("10.0.0.1", 34801),
            new RecentMutations(Limits.DEFAULT, 100, List.of(mutation(101)), 1),
            Limits.DEFAULT);

    /** Otherwise the learner could become the only member while the learn response is still in flight. */
    @Test
    void mutationsSentToALearnerCountOnlyOnceAcknowledged() {
        Peer taught = Peer.learner(catchUpRequest(4, false), 8, null);
        assertThat(taught.acked()).isEqualTo(4);
        assertThat(taught.countIfCaughtUp(7)).isFalse();
        assertThat(taught.isCaughtUp()).isFalse();

        assertThat(Peer.learner(catchUpRequest(7, false), 8, null).countIfCaughtUp(7))
                .isTrue();
    }

    @Test
    void theProgressOfALearnerThatNeedsACheckpointIsIgnored() {
        assertThat(Peer.learner(catchUpRequest(9, true), 8, null).countIfCaughtUp(1))
                .isFalse();
    }

    @Test
    void aLostFirstPrepareIsRepeatedWithoutTheWholeLog() {
        Peer member = Peer.member(LEARNER, 101);
        member.onAnswer(answerTo(member.send(primary, 0), Outcome.LOST, 0), 0);

        assertThat(member.send(primary, 1_000))
                .singleElement()
                .isInstanceOfSatisfying(
                        Effect.Send.class,
                        send -> assertThat(send.prepare().mutations()).containsExactly(mutation(101)));
    }

    @Test
    void aLogReadThatAnAnswerHasOvertakenIsRepeated() {
        Peer member = Peer.member(LEARNER, 50);
        assertThat(member.send(primary, 0)).containsExactly(new Effect.ReadLog(LEARNER, 50));
        List<Effect> sent = member.onLogRead(primary, 50, List.of(mutation(50)), 0);
        assertThat(member.send(primary, 0)).containsExactly(new Effect.ReadLog(LEARNER, 51));

        member.onAnswer(answerTo(sent, Outcome.GAP, 40), 0);

        assertThat(member.onLogRead(primary, 51, List.of(mutation(51)), 0)).isEmpty();
        assertThat(member.send(primary, 0)).containsExactly(new Effect.ReadLog(LEARNER, 41));
    }

    @Test
    void aLearnerThatAsksAgainIsCreditedOnlyWithWhatItStillSharesWithThePrimary() {
        Peer earlier = Peer.learner(catchUpRequest(7, false), 8, null);

        assertThat(Peer.learner(catchUpRequest(4, false), 8, earlier).countIfCaughtUp(7))
                .isFalse();
        assertThat(Peer.learner(catchUpRequest(9, false), 8, null).countIfCaughtUp(9))
                .isFalse();
    }

    @Test
    void repeatedGapsDelayTheNextPrepareMoreEachTime() {
        Peer member = Peer.member(LEARNER, 101);
        List<Effect> pauses = new ArrayList<>();

        for (long nowMs = 0; nowMs < 300; nowMs += 100) {
            member.onAnswer(answerTo(member.send(primary, nowMs), Outcome.GAP, 100), nowMs);
            pauses.addAll(member.wakeForRetry(nowMs));
        }

        assertThat(pauses).containsExactly(new Effect.Wake(10), new Effect.Wake(15));
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 100})
    void noMutationIsRepeatedWhileTheLearnReplyIsLate(long committed) {
        Peer learner = Peer.learner(catchUpRequest(committed, false), 101, null);
        learner.onAnswer(answerTo(learner.send(primary, 0), Outcome.GAP, committed), 0);

        List<Effect> meanwhile = learner.send(primary, 0);
        learner.onAnswer(answerTo(meanwhile, Outcome.OK, 100), 0);

        assertThat(mutationsOf(meanwhile)).isEmpty();
        assertThat(mutationsOf(learner.send(primary, 0))).containsExactly(mutation(101));
    }

    private static List<Mutation> mutationsOf(List<Effect> sent) {
        return ((Effect.Send) sent.get(0)).prepare().mutations();
    }

    private static PrepareAnswer answerTo(List<Effect> sent, Outcome outcome, long lastPrepared) {
        return new PrepareAnswer(
                ((Effect.Send) sent.get(0)).prepare().messageId(), outcome, new Ballot(5), lastPrepared, 0);
    }

    private static Mutation mutation(long decree) {
        return new Mutation(decree, new Ballot(5), decree, new Change.Nothing());
    }

    /** A primary that has only mutation 101 in memory. */
    private record NewPrimary(HostPort self, RecentMutations recentMutations, Limits limits) implements Peer.Sender {
        @Override
        public Configuration configuration() {
            return new Configuration(new Ballot(5), self, List.of(LEARNER), List.of(), 1);
        }

        @Override
        public LinkState link(HostPort peer) {
            return LinkState.UNLIMITED;
        }

        @Override
        public long firstOfBallot() {
            return 101;
        }

        @Override
        public long nextMessageId() {
            return recentMutations.nextMessageId();
        }

        @Override
        public boolean wantsCommitPoint() {
            return false;
        }
    }

    private static CatchUpRequest catchUpRequest(long committed, boolean needsCheckpoint) {
        return new CatchUpRequest(LEARNER, new Ballot(5), 1, 9, committed, needsCheckpoint, 0);
    }
}
