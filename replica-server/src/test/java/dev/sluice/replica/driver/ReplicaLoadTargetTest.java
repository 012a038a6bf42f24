package dev.sluice.replica.driver;

import static dev.sluice.replica.driver.OneNode.OTHER;
import static dev.sluice.replica.driver.OneNode.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The answers on which a load relies when it deletes its files, or promises a rollback. */
final class ReplicaLoadTargetTest {
    private static final Gpid GPID = new Gpid(1, 0);
    private static final Publish REPLACE = new Publish(7, LoadMode.REPLACE, 7, "digest");

    private final OneNode node = new OneNode(OneNode.DISK1);
    private final LoadTarget target;

    ReplicaLoadTargetTest() throws IOException {
        node.sendDirective(GPID, 1, SELF, List.of());
        target = node.loadTarget(GPID);
    }

    @Test
    void anAppliedMutationIsDurableOnlyAfterAFlush() {
        node.put(GPID, new byte[] {0, 1, 1}, new byte[12]);
        long decree = target.appliedDecree();
        assertThat(target.durableDecree()).isLessThan(decree);

        target.flushSoon(decree);
        node.time.advance(1_000);

        assertThat(target.durableDecree()).isEqualTo(decree);
    }

    @Test
    void aPublishInTheLogIsAwaitedEvenAfterTheReplicaHasLeftItsPartition() {
        node.sendDirective(GPID, 2, SELF, List.of(OTHER));
        assertThat(target.awaitsPublish(REPLACE.loadId())).isFalse();

        target.proposePublish(REPLACE, (decree, error) -> {});
        node.time.advance(100);
        node.sendDirective(GPID, 3, OTHER, List.of());

        assertThat(target.awaitsPublish(REPLACE.loadId())).isTrue();
    }

    @Test
    void aGenerationIsNotKeptOnceItsDropIsQueued() {
        Engine engine = node.replica(GPID).engine();
        engine.writer().publish(engine.status().appliedDecree() + 1, REPLACE, List.of());
        node.time.advance(5_000);
        assertThat(target.keepsGeneration(0)).isTrue();

        node.maintenance = new ArrayList<Runnable>()::add;
        node.envs = Map.of("replica.bulk_load_generations_kept", "0");
        node.sendDirective(GPID, 1, SELF, List.of());
        node.time.advance(2_000);

        assertThat(engine.status().generations()).hasSize(2);
        assertThat(target.keepsGeneration(0)).isFalse();
    }
}
