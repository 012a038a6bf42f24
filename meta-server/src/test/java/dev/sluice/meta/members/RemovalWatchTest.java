package dev.sluice.meta.members;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.meta.journal.GroupMembership;
import dev.sluice.meta.journal.GroupMembership.Member;
import dev.sluice.meta.members.RemovalWatch.Status;
import dev.sluice.meta.members.RemovalWatch.Verdict;
import dev.sluice.wire.WireString;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemovalWatchTest {
    private static final HostPort SELF = HostPort.parse("127.0.0.1:10");
    private static final HostPort LEADER = HostPort.parse("127.0.0.1:20");
    private static final HostPort THIRD = HostPort.parse("127.0.0.1:30");
    private static final String SUPERSEDED = """
        {"cluster": "ours", "group": "first", "term": 7, "changing": false, "members": [
          {"address": "127.0.0.1:10", "id": "m100000000", "role": "follower"},
          {"address": "127.0.0.1:20", "id": "m1", "role": "leader"}]}
        """;
    private static final String REMOVED = SUPERSEDED.replace(":10", ":30");
    private static final String MEMBER = SUPERSEDED.replace("m100000000", "m0");

    private final VirtualTime time = new VirtualTime();
    private final long startMs = time.nowMs();
    private final Map<HostPort, String> answers = new HashMap<>();
    private final GroupMembership members = mock();
    private final RpcClient rpc = mock();
    private final RemovalWatch watch = new RemovalWatch(List.of(SELF, LEADER, THIRD), members, () -> "ours", rpc);

    @BeforeEach
    void script() {
        when(members.self()).thenReturn(new Member("m0", SELF, "127.0.0.1:11", false, -1, -1));
        when(members.name()).thenReturn("first");
        when(members.nameIfLeaderKnown()).thenReturn("");
        when(members.term()).thenReturn(7L);
        when(members.isSelfMember()).thenReturn(true);
        when(rpc.call(any(), any(), any(), any())).thenAnswer(call -> {
            String answer = answers.get(call.<HostPort>getArgument(0));
            return answer == null ? failedFuture(new IOException("no answer")) : completedFuture(WireString.of(answer));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "ours, ours, SUPERSEDED",
        "ours, theirs, UNKNOWN",
        "first, second, UNKNOWN",
        "': 7', ': 6', UNKNOWN",
        "false, true, UNKNOWN",
        "leader, follower, UNKNOWN",
        "m100000000, m0, MEMBER",
        ":10, :30, REMOVED"
    })
    void onlyACurrentLeaderOfTheSameGroupSupersedesAJournal(String part, String changed, Status status) {
        answers.put(LEADER, SUPERSEDED.replace(part, changed));
        assertThat(verdict().status()).isEqualTo(status);
    }

    @Test
    void aReplyFromBeforeItsReadmissionDoesNotSupersedeAJournal() {
        when(members.isSelfMember()).thenReturn(false);
        doAnswer(call -> {
                    when(members.isSelfMember()).thenReturn(true);
                    return completedFuture(WireString.of(SUPERSEDED));
                })
                .when(rpc)
                .call(any(), any(), any(), any());
        assertThat(verdict().status()).isEqualTo(Status.UNKNOWN);
    }

    @Test
    void onlyTheLeaderReportsARemoval() {
        answers.put(THIRD, REMOVED);
        assertThat(verdict().status()).isEqualTo(Status.UNKNOWN);
    }

    @Test
    void aFormerLeaderDoesNotHideARemoval() {
        answers.put(LEADER, REMOVED);
        answers.put(THIRD, MEMBER.replace(":20", ":30"));
        assertThat(verdict().status()).isEqualTo(Status.REMOVED);
    }

    @Test
    void aClosedJournalWaitsForALeaderThatPauses() {
        when(members.isClosed()).thenReturn(true);
        time.schedule(8_000, () -> answers.put(LEADER, REMOVED));
        assertThat(verdict()).isEqualTo(new Verdict(Status.REMOVED, List.of(THIRD, LEADER)));
    }

    @Test
    void theWaitForALeaderIsBounded() {
        when(members.isClosed()).thenReturn(true);
        assertThat(verdict().status()).isEqualTo(Status.UNKNOWN);
        assertThat(time.nowMs() - startMs).isEqualTo(10_000);
    }

    @Test
    void anOpenJournalALoneServerAndAListedMemberStopAtOnce() {
        assertThat(verdict().status()).isEqualTo(Status.UNKNOWN);

        when(members.isClosed()).thenReturn(true);
        RemovalWatch alone = new RemovalWatch(List.of(SELF), members, () -> "ours", rpc);
        assertThat(alone.awaitVerdict(time::advance).status()).isEqualTo(Status.UNKNOWN);

        answers.put(LEADER, MEMBER);
        assertThat(verdict().status()).isEqualTo(Status.MEMBER);
        assertThat(time.nowMs()).isEqualTo(startMs);
    }

    @Test
    void aServerWithoutALeaderKeepsAskingWhetherItIsSuperseded() {
        AtomicBoolean isSuperseded = new AtomicBoolean();
        watch.start(time, () -> isSuperseded.set(true));
        time.advance(60_000);
        assertThat(isSuperseded).isFalse();

        answers.put(LEADER, SUPERSEDED);
        time.advance(5_000);
        assertThat(isSuperseded).isTrue();
    }

    private Verdict verdict() {
        return watch.awaitVerdict(time::advance);
    }
}
