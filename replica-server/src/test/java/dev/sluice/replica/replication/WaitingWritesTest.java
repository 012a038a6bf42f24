package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.replica.replication.PrepareAnswer.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the writes that a primary must reject because its log cannot keep up or a member's disk is nearly full. */
class WaitingWritesTest {
    private static final HostPort SELF = new HostPort("10.0.0.1", 34801);
    private static final HostPort MEMBER = new HostPort("10.0.0.2", 34801);
    private static final int ROUNDS = 1;
    private static final int WAITING_MAX = 3;
    private static final Limits LIMITS = new Limits(ROUNDS, 1 << 20, WAITING_MAX, 3_000, 1 << 20, 8, 256, 1 << 20);

    private final RecentMutations recentMutations = new RecentMutations(LIMITS, 0, List.of(), 0);
    private Role role = Role.initial(SELF, recentMutations, LIMITS);

    @Test
    void writesAboveTheQueueLimitAreRejectedUntilARoundEnds() {
        role = role.onDirective(new Configuration(new Ballot(5), SELF, List.of(), List.of(), 1), 0)
                .next();
        logIsWritten();
        assertThat(role.status().serving()).isTrue();
        for (long token = 0; token < ROUNDS + WAITING_MAX; token++) {
            assertThat(refusedOf(token)).as("write %s", token).isEmpty();
        }

        Effect.Refuse full = new Effect.Refuse(10, ErrorCode.ERR_CAPACITY_EXCEEDED);
        assertThat(refusedOf(10)).containsExactly(full);

        logIsWritten();
        assertThat(refusedOf(11)).isEmpty();
    }

    @Test
    void aNearlyFullMemberBlocksWritesAndIsPolledUntilSpaceIsFreed() {
        Step begun = role.onDirective(new Configuration(new Ballot(5), SELF, List.of(MEMBER), List.of(), 1), 0);
        role = begun.next();
        logIsWritten();
        answer(sent(begun), Outcome.OK, 1);
        assertThat(role.status().serving()).isTrue();

        Step write = role.onWrite(new Write(1, List.of()), 2, 2);
        logIsWritten();
        answer(sent(write), Outcome.OK_NEARLY_FULL, 3);
        assertThat(refusedOf(2)).containsExactly(new Effect.Refuse(2, ErrorCode.ERR_CAPACITY_EXCEEDED));

        answer(sent(role.onTick(1_000)), Outcome.OK, 1_001);
        assertThat(refusedOf(3)).isEmpty();
    }

    @Test
    void thePauseAfterALostPrepareSchedulesOneTick() {
        Step begun = role.onDirective(new Configuration(new Ballot(5), SELF, List.of(MEMBER), List.of(), 1), 0);
        role = begun.next();
        PrepareAnswer lost = PrepareAnswer.lost(sent(begun).messageId());

        assertThat(role.onPrepareAnswer(MEMBER, lost, 10).effects()).containsExactly(new Effect.Wake(50));
        assertThat(role.onTick(20).effects()).isEmpty();
        assertThat(role.onTick(60).effects()).hasExactlyElementsOfTypes(Effect.Send.class);
    }

    private static Prepare sent(Step step) {
        return step.effects().stream()
                .filter(effect -> effect instanceof Effect.Send)
                .map(effect -> ((Effect.Send) effect).prepare())
                .findFirst()
                .orElseThrow();
    }

    private void answer(Prepare prepare, Outcome outcome, long nowMs) {
        PrepareAnswer answer = new PrepareAnswer(
                prepare.messageId(), outcome, new Ballot(5), recentMutations.prepared(), recentMutations.committed());
        role = role.onPrepareAnswer(MEMBER, answer, nowMs).next();
    }

    private List<Effect> refusedOf(long token) {
        Step step = role.onWrite(new Write(token, List.of()), 1, 1);
        role = step.next();
        return step.effects().stream()
                .filter(effect -> effect instanceof Effect.Refuse)
                .toList();
    }

    private void logIsWritten() {
        role = role.onLogWritten(recentMutations.prepared(), 1).next();
    }
}
