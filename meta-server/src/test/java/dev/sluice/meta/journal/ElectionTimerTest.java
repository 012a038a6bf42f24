package dev.sluice.meta.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ElectionTimerTest {
    private static final long STEP_MS = 125;

    private final Division member = mock(Division.class, RETURNS_DEEP_STUBS);
    private final DivisionInfo info = mock(DivisionInfo.class);
    private boolean isCandidate;
    private final ElectionTimer timer = new ElectionTimer(member, 1_000, () -> isCandidate = true);
    private long sinceRequestMs;
    private int requestsInProgress;

    @BeforeEach
    void followM1() {
        when(member.getInfo()).thenReturn(info);
        when(info.getLeaderId()).thenReturn(RaftPeerId.valueOf("m1"));
        when(info.isFollower()).thenAnswer(call -> !isCandidate);
        when(info.getLifeCycleState()).thenReturn(LifeCycle.State.RUNNING);
        when(info.getRoleInfoProto())
                .thenAnswer(call -> RoleInfoProto.newBuilder()
                        .setFollowerInfo(FollowerInfoProto.newBuilder()
                                .setOutstandingOp(requestsInProgress)
                                .setLeaderInfo(ServerRpcProto.newBuilder().setLastRpcElapsedTimeMs(sinceRequestMs)))
                        .build());
        setMember("m0", 3);
    }

    @ParameterizedTest
    @CsvSource({"m0, 3, 1250", "m2, 3, 1750", "m0, 5, 1125", "m2, 5, 1375", "m3, 5, 1625", "m4, 5, 1875"})
    void followersBecomeCandidatesAtDifferentTimesWithinTwoTimeouts(String id, int members, long dueMs) {
        setMember(id, members);
        assertThat(isCandidateAfter(dueMs - STEP_MS)).isFalse();
        assertThat(isCandidateAfter(STEP_MS)).isTrue();
    }

    @Test
    void aSlowLeaderStays() {
        for (int heartbeat = 0; heartbeat < 5; heartbeat++) {
            sinceRequestMs = 0;
            assertThat(isCandidateAfter(1_000)).isFalse();
        }
    }

    @Test
    void aPauseOfTheFollowerIsNoSilence() {
        sinceRequestMs = 60_000;
        assertThat(isCandidateAfter(1_000)).isFalse();
        assertThat(isCandidateAfter(1_000)).isTrue();
    }

    @Test
    void aSlowDiskOfTheFollowerIsNoSilence() {
        requestsInProgress = 1;
        assertThat(isCandidateAfter(5_000)).isFalse();
    }

    @Test
    void aRunningElectionIsNotDisturbed() {
        when(info.getLeaderId()).thenReturn(null);
        assertThat(isCandidateAfter(5_000)).isFalse();
    }

    /** Ratis would shut such a candidate down. */
    @Test
    void aJoiningServerIsNoCandidate() {
        setMember("new", 3);
        assertThat(isCandidateAfter(5_000)).isFalse();
    }

    private void setMember(String id, int members) {
        when(member.getId()).thenReturn(RaftPeerId.valueOf(id));
        when(member.getRaftConf().getCurrentPeers())
                .thenReturn(IntStream.rangeClosed(1, members)
                        .mapToObj(i ->
                                RaftPeer.newBuilder().setId("m" + (members - i)).build())
                        .toList());
    }

    private boolean isCandidateAfter(long ms) {
        for (long passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
            sinceRequestMs += STEP_MS;
            timer.check(STEP_MS);
        }
        return isCandidate;
    }
}
