package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.replica.driver.Replica;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The prepares of other partitions fill the links from {@code a}. */
final class BusyLinksTest extends ScriptedGroup {
    private static final int BYTES = 200_000;

    private final Map<Replica, Queue<PrepareLink.Sent>> backlogs = new HashMap<>();

    @Test
    void aPartitionHasOneRoundInFlightOnAFullLink() {
        congest(b, c);

        a.writeRows(3);
        assertThat(a.logged()).containsExactly("1");

        a.to(b).release();
        a.to(c).release();
        assertThat(a.rows()).containsExactly("1", "2", "3");
    }

    @ParameterizedTest
    @CsvSource({"true, 1025,", "true, 1030, ERR_CAPACITY_EXCEEDED", "false, 1025,", "false, 1030, ERR_CAPACITY_EXCEEDED"
    })
    void aWriteIsRefusedOnlyAtTheEndOfItsTime(boolean isFull, long waitMs, @Nullable ErrorCode reply) {
        if (isFull) {
            congest(b, c);
        }
        a.to(b).hold();
        a.writeRows(4);
        Request impatient = a.write("x", 1_030);
        a.publish();

        pass(waitMs);
        assertThat(impatient.reply).isEqualTo(reply);

        a.to(b).release();
        a.to(c).release();
        assertThat(a.rows()).contains("4", "load").hasSize(reply == null ? 6 : 5);
    }

    /** The links need another 18 s. */
    @ParameterizedTest
    @CsvSource({"10000, ERR_CAPACITY_EXCEEDED", "30000,"})
    void aWriteThatTheLinksWouldDeliverTooLateIsNotSent(long timeLimitMs, @Nullable ErrorCode reply) {
        congest(b, c);
        drain(2, b, c);

        Request write = a.write("x", timeLimitMs);
        drain(4, b, c);
        assertThat(write.reply).isNull();
        drain(1, b, c);

        assertThat(write.reply).isEqualTo(reply);
        assertThat(a.logged()).hasSize(reply == null ? 1 : 0);
    }

    @Test
    void aWriteThatHasWaitedIsSentIfTheLinksRecover() {
        congest(b, c);
        drain(2, b, c);
        Request write = a.write("x", 10_000);
        drain(4, b, c);

        backlogs.forEach((receiver, backlog) -> {
            backlog.forEach(sent -> linkTo(receiver.address).onAnswered(sent, nowMs()));
            a.to(receiver).release();
        });
        pass(100);

        assertThat(write.reply).isEqualTo(ErrorCode.ERR_OK);
    }

    @Test
    void aBrokenLinkLetsNoWritesPileUp() {
        a.to(c).hold();
        a.write("x");
        a.to(c).lose();

        a.writeRows(2);

        assertThat(a.logged()).containsExactly("x");
    }

    @Test
    void aQueueExcusesTheSecondariesWhileItMoves() {
        ballot(1, a, b, c).minimum(1).tell(a);
        congest(b, c);
        a.write("x");

        drain(10, b, c);
        pass(4_500);
        assertThat(a.reported.unreachable()).isEmpty();

        pass(500);
        assertThat(a.reported.unreachable()).containsExactly(b.address, c.address);
    }

    @Test
    void aQueueDoesNotExcuseAPrepareThatHasLeftIt() {
        c.disk.hold();
        a.write("x");
        pass(600);
        congest(b, c);

        drain(4, b, c);

        assertThat(a.reported.unreachable()).containsExactly(c.address);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 1"})
    void aQueueDoesNotExcusePreparesThatKeepFailing(int failures, int reported) {
        congest(b, c);
        a.write("x");
        for (int i = 0; i < failures; i++) {
            a.to(c).lose();
            pass(100);
        }

        drain(5, b, c);

        assertThat(a.reported.unreachable()).hasSize(reported);
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "3, 0"})
    void aSecondaryWhoseLinkAloneIsSlowIsReportedUnlessItIsNeeded(int minimum, int reported) {
        ballot(1, a, b, c).minimum(minimum).tell(a);
        proveFast(b);
        congest(c);
        a.writeRows(3);

        drain(2, c);
        a.to(c).deliverFirst();
        drain(3, c);

        assertThat(a.reported.unreachable()).hasSize(reported).doesNotContain(b.address);
    }

    @Test
    void secondariesThatAreNeededStayWhileTheBacklogOfAnOutageDrains() {
        congest(b, c);
        a.write("x");
        pass(6_000);

        drain(3, b, c);

        assertThat(a.reported.unreachable()).isEmpty();
    }

    @Test
    void aShortOutageIsNoSlowLink() {
        proveFast(b);
        congest(c);
        a.write("x");

        pass(3_900);

        assertThat(a.reported.unreachable()).isEmpty();
    }

    @Test
    void theOnlySecondaryStaysHoweverSlowItsLinkIs() {
        ballot(2, a, c).minimum(1).tell(a, c);
        congest(c);
        a.write("x");

        drain(10, c);

        assertThat(a.reported.unreachable()).isEmpty();
    }

    @Test
    void aLearnerWhoseLinkAloneIsSlowJoinsOnlyAfterTheBacklog() {
        proveFast(b);
        congest(c);
        pass(1_000);
        ballot(2, a, b).learner(c).tell(a, b, c);
        a.to(c).release();
        assertThat(a.reportsCaughtUp(c)).isFalse();

        drain(21, c);

        assertThat(a.reportsCaughtUp(c)).isTrue();
    }

    @Test
    void aLearnerOnAFullLinkGetsOnePrepareAtATimeAndFirstAnEmptyOne() {
        a.writeRows(2);
        congest(d);
        ballot(1, a, b, c).learner(d).tell(a, d);
        a.to(d).deliverFirst();

        a.to(d).deliverFirst();
        assertThat(d.log).isEmpty();
        assertThat(a.to(d).held()).isOne();

        a.to(d).deliverFirst();
        assertThat(d.log).hasSize(1);
    }

    @Test
    void aLearnerWhosePreparesWereLateWaitsLonger() {
        congest(d);
        ballot(1, a, b, c).learner(d).tell(a, d);
        a.to(d).deliverFirst();
        pass(2_100);
        a.to(d).deliverFirst();
        a.to(d).deliverFirst();

        pass(7_000);
        assertThat(d.learnedBy).hasSize(2);

        pass(2_000);
        assertThat(d.learnedBy).hasSize(3);
    }

    @Test
    void aPatientLearnerAsksAgainSoonIfThePrimarysLogIsGone() {
        congest(d);
        ballot(1, a, b, c).learner(d).tell(a, d);
        a.to(d).deliverFirst();
        pass(2_100);
        a.writeRows(6);
        a.log.remove(1L);

        a.to(d).release();
        pass(2_200);

        assertThat(d.rows()).hasSize(6);
    }

    /** Queues 20 prepares of other partitions, and holds what follows them. */
    private void congest(Replica... receivers) {
        for (Replica receiver : receivers) {
            a.to(receiver).hold();
            backlogs.put(
                    receiver,
                    new ArrayDeque<>(
                            Stream.generate(() -> linkTo(receiver.address).onSent(BYTES, nowMs()))
                                    .limit(20)
                                    .toList()));
        }
    }

    /** Delivers one of those prepares a second. */
    private void drain(int seconds, Replica... receivers) {
        for (int i = 0; i < seconds; i++) {
            pass(1_000);
            for (Replica receiver : receivers) {
                Optional.ofNullable(backlogs.get(receiver))
                        .map(Queue::poll)
                        .ifPresent(sent -> linkTo(receiver.address).onAnswered(sent, nowMs()));
            }
        }
    }

    private void proveFast(Replica receiver) {
        PrepareLink link = linkTo(receiver.address);
        link.onAnswered(link.onSent(BYTES, nowMs() - 10), nowMs());
    }
}
