package dev.sluice.replica.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.Prepare;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
final class PrepareSenderTest {
    /** For example, the backlog of a dropped app is answered only with errors. */
    @ParameterizedTest
    @CsvSource({"ERR_OBJECT_NOT_FOUND, true", "ERR_TIMEOUT, false", "ERR_NETWORK_FAILURE, false"})
    void onlyAnErrorFromTheOtherServerShowsThatTheLinkDelivers(ErrorCode error, boolean delivers) {
        VirtualTime time = new VirtualTime();
        RpcClient rpc = mock(RpcClient.class);
        when(rpc.call(any(), any(), any(), any()))
                .thenAnswer(call -> CompletableFuture.failedFuture(new RpcException(error, "failed")));
        PrepareSender sender = new PrepareSender(rpc);
        Prepare prepare = new Prepare(1, new Ballot(1), OneNode.SELF, List.of(), 0, false, 0, 1);

        assertThat(sender.send(new Gpid(1, 0), new Effect.Send(OneNode.OTHER, prepare), 3_000, time))
                .isCompletedExceptionally();

        assertThat(sender.state(OneNode.OTHER).lastAnswerMs() == time.nowMs()).isEqualTo(delivers);
    }
}
