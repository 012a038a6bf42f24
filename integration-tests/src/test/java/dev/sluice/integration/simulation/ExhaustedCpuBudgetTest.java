package dev.sluice.integration.simulation;

import static dev.sluice.integration.simulation.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.ReplicaWiring;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.throttle.Processors;
import dev.sluice.replica.traffic.RequestKind;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Work that clients or redundancy wait for neither pauses nor waits, although a held load has spent the CPU budget of hours. */
@ExtendWith(QuietServers.class)
final class ExhaustedCpuBudgetTest implements Processors {
    private final Operator operator = new Operator(0);
    private final Scenario scenario = operator.scenario;
    private long cpuNanos;
    private int pauses;

    @BeforeEach
    void exhaustTheBudget() {
        operator.writeCheckpoint();
        operator.cluster.nodes().forEach(node -> node.setProcessors(this));
        operator.cluster.restartNodesWith("replication.transfer_throttle_adaptive", "true");
        scenario.awaitHealthy();
        keepReading();
        scenario.run(2_000);
        ok(operator.holdLoad(operator.writeSet(), LoadMode.REPLACE));
        scenario.await("the hold", () -> RunState.HELD.isReached(operator));
        assertThat(pauses).isPositive();
        pauses = 0;
    }

    @AfterEach
    void assertNoPause() {
        assertThat(pauses).isZero();
    }

    @Test
    void publishAndRollback() {
        publish();
        ok(operator.rollBack(0));
        awaitSuccess();
        scenario.requireEverywhere("row");
    }

    @Test
    void restore() {
        ok(operator.restore("restored"));
        operator.use("restored");
        awaitSuccess();
    }

    @Test
    void flush() {
        scenario.put("new", StoredValue.NEVER);
        Replica primary =
                scenario.replica(operator.primary(), operator.firstPartition().gpid());
        long decree = primary.committedDecree();
        scenario.await("the flush", () -> primary.engine().status().durableDecree() >= decree);
    }

    @Test
    void learning() {
        publish();
        scenario.put("new", StoredValue.NEVER);
        SimulatedNode node = operator.cluster.node(operator.secondary());
        node.loseDisk();
        scenario.start(node);
        scenario.requireEverywhere("new");
    }

    private void publish() {
        ok(operator.publish(Scenario.APP));
        awaitSuccess();
    }

    private void awaitSuccess() {
        operator.awaitEndOfLoad();
        assertThat(operator.load().phase().status()).isEqualTo(BulkLoadStatus.BLS_SUCCEED);
    }

    private void keepReading() {
        operator.cluster.nodes().stream()
                .map(SimulatedNode::wired)
                .filter(Objects::nonNull)
                .map(ReplicaWiring::replicas)
                .flatMap(replicas -> replicas.all().stream())
                .forEach(replica -> replica.requests().onRead(RequestKind.GET, 1, false));
        operator.cluster.world().time().schedule(10, this::keepReading);
    }

    @Override
    public int count() {
        return 1;
    }

    @Override
    public long threadCpuNanos() {
        cpuNanos += Duration.ofHours(1).toNanos();
        return cpuNanos;
    }

    @Override
    public void sleep(StopSignal stop, long ms) {
        pauses++;
    }
}
