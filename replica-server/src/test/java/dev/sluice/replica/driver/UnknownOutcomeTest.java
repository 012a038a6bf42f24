package dev.sluice.replica.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that is in the log may be committed by the next primary, so its client must not hear that it had no effect. */
class UnknownOutcomeTest {
    private static final Gpid GPID = new Gpid(1, 0);

    @ParameterizedTest
    @ValueSource(strings = {"demoted", "removed", "reelected", "failed", "closed"})
    void aLoggedPutIsAnsweredWithATimeout(String end) throws IOException {
        OneNode node = new OneNode(OneNode.DISK1);
        node.sendDirective(GPID, 1, OneNode.SELF, List.of());
        node.sendDirective(GPID, 2, OneNode.SELF, List.of(OneNode.OTHER));
        List<ErrorCode> answers = new ArrayList<>();
        Replica replica = node.replica(GPID);
        List<RowChange> rows = List.of(new RowChange(new byte[] {0, 1, 1}, new byte[12]));
        replica.write(rows, (decree, error) -> answers.add(error));
        node.time.advance(100);
        assertThat(answers).isEmpty();

        switch (end) {
            case "demoted" -> node.sendDirective(GPID, 3, OneNode.OTHER, List.of(OneNode.SELF));
            case "removed" -> node.sendDirective(GPID, 3, OneNode.OTHER, List.of());
            case "reelected" -> node.sendDirective(GPID, 4, OneNode.SELF, List.of(OneNode.OTHER));
            case "failed" -> node.failForNodeProblem(GPID, "out of memory");
            default -> {
                var _ = node.replicas.closeAll();
            }
        }
        node.time.advance(500);
        // Pegasus' clients look for the new primary after this second answer.
        replica.write(rows, (decree, error) -> answers.add(error));
        node.time.advance(100);

        assertThat(answers).containsExactly(ErrorCode.ERR_TIMEOUT, ErrorCode.ERR_INVALID_STATE);
    }
}
