package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PeerTimeoutTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # slow for, gap, stays slow
            1000, 1200, true
            1000, 1300, false
             900,  400, true
             900,  600, false
            """)
    void onlyALinkThatWasSlowForLongStaysSlowWhileTheOthersDeliverAFullBatch(long slowMs, long gapMs, boolean stays) {
        PeerTimeout timeout = new PeerTimeout();
        for (long nowMs = 0; nowMs <= slowMs; nowMs += 100) {
            timeout.blameQueue(0, nowMs);
        }

        timeout.blameQueue(slowMs, slowMs + gapMs);

        assertThat(timeout.staysSlowAlone(slowMs + gapMs)).isEqualTo(stays);
    }
}
