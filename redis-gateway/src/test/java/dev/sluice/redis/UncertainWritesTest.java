package dev.sluice.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.redis.SimulatedGateway.Client;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What follows a write that may or may not have been applied, in virtual time. */
final class UncertainWritesTest {
    private static final String KEY = FakeTable.key(1, 1, 1);
    private static final int HEDGE_DELAY_MS = 10;

    private final SimulatedGateway gateway =
            new SimulatedGateway(new FlowControl.Limits(4096, 1 << 20, 1 << 20), 64 << 20, true, 0, HEDGE_DELAY_MS);

    @AfterEach
    void close() {
        gateway.close();
    }

    /** The higher fence makes the primary refuse the first request if it arrives late. */
    @Test
    void theWriteOfAClientThatHasGivenUpCannotReplaceALaterOne() {
        gateway.table.fault = ErrorCode.ERR_TIMEOUT;
        Client first = gateway.connect("SET " + KEY + " old\r\n");
        gateway.runUntil(() -> gateway.nowMs() >= 100);
        first.disconnect();
        gateway.runUntil(() -> gateway.nowMs() >= 200);

        gateway.connect("SET " + KEY + " new\r\n");
        gateway.runUntil(() -> gateway.table.fences.size() == 2);

        assertThat(gateway.table.fences.get(1)).isGreaterThan(gateway.table.fences.get(0));
    }

    @ParameterizedTest
    @CsvSource({
        "ERR_OK, :1, false",
        "ERR_NETWORK_FAILURE, unknown outcome, false",
        "ERR_INVALID_STATE, not applied, true"
    })
    void onlyThePrimaryIsAskedForAKeyThatTheConnectionMayHaveWritten(ErrorCode fault, String reply, boolean isHedged) {
        gateway.table.fault = fault;
        Client client = gateway.connect("INCR " + KEY + "\r\n");
        gateway.runUntil(() -> client.replies.size() == 1);
        assertThat(client.replies.get(0)).contains(reply);

        gateway.table.fault = ErrorCode.ERR_INVALID_STATE;
        client.send("GET " + KEY + "\r\n");
        gateway.runUntil(() -> client.replies.size() > 1);

        assertThat(gateway.table.backupReads > 0).isEqualTo(isHedged);
    }
}
