package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Silent secondaries are not removed early if the partition would have too few members without them. */
final class NeededMembersTest extends ScriptedGroup {
    @ParameterizedTest
    @CsvSource({"1, b c, 4000", "2, c, 4000", "2, b c, 12000", "3, c, 12000"})
    void theyLeaveLaterIfTheirRemovalRestoresNoWrites(int minimum, String silent, long afterMs) {
        ballot(1, a, b, c).minimum(minimum).tell(a);
        String[] names = silent.split(" ", -1);
        for (String name : names) {
            a.to(replica(name)).hold();
        }
        a.write("x");

        pass(afterMs - 100);
        assertThat(a.reported.unreachable()).isEmpty();
        pass(100);
        assertThat(a.reported.unreachable()).hasSize(names.length);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1_500})
    void aWriteSurvivesAnOutageOfThePrimary(int secondSilentAfterMs) {
        a.to(b).hold();
        Request first = a.write("x");
        pass(secondSilentAfterMs);
        a.to(c).hold();
        a.write("y");
        pass(8_000);
        assertThat(a.reported.unreachable()).isEmpty();

        a.to(b).release();
        a.to(c).release();

        assertThat(first.reply).isEqualTo(ErrorCode.ERR_OK);
    }

    @ParameterizedTest
    @CsvSource({"5000, 4000", "10000, 2000"})
    void oneGetsTheUsualWaitAgainWhenTheOtherAnswers(long bothSilentMs, long afterMs) {
        a.to(b).hold();
        a.to(c).hold();
        a.write("x");
        pass(bothSilentMs);

        a.to(b).release();

        pass(afterMs - 100);
        assertThat(a.reported.unreachable()).isEmpty();
        pass(100);
        assertThat(a.reported.unreachable()).containsExactly(c.address);
    }

    @Test
    void oneLeavesAsSoonAsALearnerHasTakenItsPlace() {
        ballot(2, a, b).learner(d).tell(a, b, d);
        a.to(b).hold();
        a.write("x");
        pass(5_000);

        ballot(3, a, b, d).tell(a, d);
        pass(100);

        assertThat(a.reported.unreachable()).containsExactly(b.address);
    }

    @Test
    void aNewPrimaryDoesNotKeepItsReadersWaitingForThem() {
        b.to(c).hold();
        ballot(2, b, c).tell(b);

        pass(4_000);

        assertThat(b.reported.unreachable()).containsExactly(c.address);
    }

    @Test
    void aHandoverNamesThemSoThatNoneBecomesThePrimary() {
        a.to(b).hold();
        a.to(c).hold();
        a.write("x");
        pass(5_000);

        ballot(1, a, b, c).handOver().tell(a);
        assertThat(a.reported.handedOver()).isZero();
        pass(100);

        assertThat(a.reported.handedOver()).isPositive();
        assertThat(a.reported.unreachable()).containsExactly(b.address, c.address);
    }

    @Test
    void aCaughtUpLearnerIsNoMemberAndGetsNoExtraTime() {
        ballot(2, a, b).learner(d).tell(a, b, d);
        assertThat(a.reportsCaughtUp(d)).isTrue();
        a.to(b).hold();
        a.to(d).hold();
        a.write("x");

        pass(4_000);

        assertThat(a.reported.unreachable()).containsExactly(d.address);
    }
}
