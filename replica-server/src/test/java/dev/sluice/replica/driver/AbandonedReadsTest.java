package dev.sluice.replica.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.DataRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import dev.sluice.wire.data.GetEntitiesRequest;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A queued read runs only if its client can still get the reply. */
class AbandonedReadsTest {
    private static final Blob KEY = Blob.of(new byte[] {1});

    @ParameterizedTest
    @CsvSource({
        "1000, 890, false, 0",
        "0, 5000, false, 0",
        "1000, 950, false, 2",
        "1000, 1001, false, 2",
        "0, 0, true, 2"
    })
    void aReadIsSkippedAtItsTimeoutOrAfterADisconnect(int timeoutMs, long queuedMs, boolean disconnects, int skipped)
            throws IOException {
        OneNode node = new OneNode(OneNode.DISK1);
        ClientReads client = new ClientReads(node, Map.of(), node.time);
        RequestHeader header = new RequestHeader(ClientReads.P, timeoutMs, 0, true);
        EntityPart part = new EntityPart(0, 0, List.of(new EntityGroup(List.of(KEY), List.of())));
        client.ask(DataRpcs.SORTKEY_COUNT, KEY, header);
        client.ask(DataRpcs.GET_ENTITIES, new GetEntitiesRequest(Collections.nCopies(20, part)), header);

        node.time.advance(queuedMs);
        client.isDisconnected = disconnects;
        while (!client.pool.isEmpty()) {
            client.pool.remove().run();
        }

        assertThat(client.replies)
                .hasSize(2)
                .filteredOn(ErrorCode.class::isInstance)
                .isEqualTo(Collections.nCopies(skipped, ErrorCode.ERR_TIMEOUT));
    }
}
