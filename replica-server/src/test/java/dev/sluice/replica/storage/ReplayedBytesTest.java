package dev.sluice.replica.storage;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.replica.driver.OneNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The amount that a restart would replay is tracked, and stays bounded even if the server always restarts before a flush. */
class ReplayedBytesTest {
    private static final Gpid P = new Gpid(1, 0);
    private static final int VALUE_BYTES = 100_000;
    private static final int ROWS = 3;

    @Test
    void unflushedBytesCountAfterARestartAndAreFlushedInTime() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.disks.unflushedBytes()).isLessThan(VALUE_BYTES);
        for (int row = 0; row <= ROWS; row++) {
            assertThat(node.put(P, new byte[] {(byte) row}, new byte[VALUE_BYTES]))
                    .isEqualTo(ErrorCode.ERR_OK);
        }
        assertThat(node.disks.unflushedBytes()).isGreaterThan(ROWS * VALUE_BYTES);

        endWithoutFlush(node);
        node.restart(false, false, DISK1);
        assertThat(node.disks.unflushedBytes()).isGreaterThan(ROWS * VALUE_BYTES);

        node.time.advance(node.settings.flushIntervalMs() + 1_000);
        assertThat(node.disks.unflushedBytes()).isZero();
        assertThat(node.replica(P).engine().status().durableDecree())
                .isEqualTo(node.replica(P).engine().status().appliedDecree());

        endWithoutFlush(node);
        node.restart(false, false, DISK1);
        assertThat(node.disks.unflushedBytes()).isZero();
    }

    /** Simulates a killed process. */
    private static void endWithoutFlush(OneNode node) {
        node.enginesBreak = true;
        var ended = node.replicas.closeAll();
        node.time.advance(1_000);
        ended.join();
        node.enginesBreak = false;
    }
}
