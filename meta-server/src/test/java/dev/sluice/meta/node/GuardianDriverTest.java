package dev.sluice.meta.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.AppRecord.AppCreated;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.PartitionRecord.PartitionsConfigured;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** How often the guardian runs. */
class GuardianDriverTest extends StreamFixture {
    @Test
    void whileANodeIsAwayPlansDoNotMultiply() {
        replaceDelayMs = 600_000;
        List<FakeNode> nodes = cluster(3);
        createApp(3);
        List<FakeNode> left = without(nodes, nodes.get(2));
        runFor(GRACE_MS + 1_000, left);
        assertThat(guardianDriver.waiting()).containsKey(P);

        // Trigger plans between the sweeps.
        for (int i = 0; i < 20; i++) {
            time.advance(37);
            guardianDriver.scheduleCheck(P);
        }
        int before = plans;
        runFor(10_000, left);
        assertThat(plans - before).isBetween(10, 12);
    }

    /** All the configurations together would exceed the size of a journal entry. */
    @Test
    void manyPartitionsGetTheirReplicasInSeveralPlans() {
        cluster(3);
        List<Integer> configured = new ArrayList<>();
        leader.addListener(new StateListener() {
            @Override
            public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
                records.stream()
                        .filter(PartitionsConfigured.class::isInstance)
                        .map(PartitionsConfigured.class::cast)
                        .forEach(
                                record -> configured.add(record.configurations().size()));
            }
        });
        int count = GuardianDriver.PARTITIONS_MAX + 1;
        commit(new AppCreated(1, "orders", "pegasus", count, 1, new TreeMap<>(), true, false, 1));
        time.runDue();
        assertThat(configured).containsExactly(GuardianDriver.PARTITIONS_MAX, 1);
    }

    @Test
    void aReplicaIsReplacedAsSoonAsItsNodeWasAwayForLongEnough() {
        replaceDelayMs = 10_250;
        List<FakeNode> nodes = cluster(4);
        createApp(3);
        FakeNode lost = nodes.stream()
                .filter(node -> partition().secondaries().contains(node.address))
                .findFirst()
                .orElseThrow();
        List<FakeNode> left = without(nodes, lost);
        runFor(GRACE_MS + 1_000, left);
        assertThat(partition().secondaries()).doesNotContain(lost.address);
        assertThat(registry.directives().learners().getOrDefault(P, Map.of())).isEmpty();
        runFor(replaceDelayMs, left);
        assertThat(registry.directives().learners()).containsKey(P);
    }
}
