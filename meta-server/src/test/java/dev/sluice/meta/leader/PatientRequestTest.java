package dev.sluice.meta.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.admin.RecallAppResponse;
import org.junit.jupiter.api.Test;

class PatientRequestTest {
    private static final RecallAppResponse UNDECIDED =
            new RecallAppResponse().setErr(Wire.error(ErrorCode.ERR_SERVICE_NOT_ACTIVE));

    private long nowMs;

    @Test
    void aFirstAttemptMayOutlastAShortTimeout() {
        assertThat(PatientRequest.limitWait(start(RequestHeader.toServer(300)), 700))
                .isEqualTo(700);
    }

    @Test
    void aRepeatedAttemptLeavesTimeForTheReplyAfterASlowCommit() {
        PatientRequest<RecallAppResponse> request = start(RequestHeader.toServer(1_000));
        request.reply(UNDECIDED);
        assertThat(PatientRequest.limitWait(request, 700)).isEqualTo(700);

        nowMs = 850;
        assertThat(PatientRequest.limitWait(request, 700)).isEqualTo(50);
        nowMs = 950;
        assertThat(PatientRequest.limitWait(request, 700)).isZero();
    }

    @Test
    void theTruncatedTimeoutOfTheGoClientShortensNoWait() {
        PatientRequest<RecallAppResponse> request = start(RequestHeader.ofVersion0(new Gpid(0, 0), 1_000, 0));
        request.reply(UNDECIDED);

        nowMs = 8_950;
        assertThat(PatientRequest.limitWait(request, 700)).isEqualTo(700);
    }

    private PatientRequest<RecallAppResponse> start(RequestHeader header) {
        MetaLeader leader = mock(MetaLeader.class, RETURNS_DEEP_STUBS);
        when(leader.nowMs()).thenAnswer(call -> nowMs);
        when(leader.holdsLease()).thenReturn(true);
        when(leader.state().clusterId()).thenReturn("cluster");
        when(leader.schedule(anyLong(), any())).thenAnswer(call -> {
            nowMs += call.<Long>getArgument(0);
            call.<Runnable>getArgument(1).run();
            return null;
        });
        Responder<RecallAppResponse> client = mock();
        PatientRequest<RecallAppResponse> request =
                new PatientRequest<>(leader, header, client, (attempt, responder) -> {});
        request.start();
        return request;
    }
}
