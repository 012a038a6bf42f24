package dev.sluice.meta.guardian;

import static dev.sluice.meta.guardian.Clusters.P;
import static dev.sluice.meta.guardian.Clusters.configured;
import static dev.sluice.meta.guardian.Clusters.n;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.ReplicaView.Role;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Node;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeRestartPlannerTest {
    @Test
    void aNodeWithoutPartitionsIsRegisteredAtOnce() {
        MetaState after = settle(configured(1, 1), new Clusters().live(1).node(2, NodeLiveness.ARRIVING));
        assertThat(registered(after)).containsExactly(n(2));
    }

    @Test
    void restartedNodeLeavesAConfigurationWithALiveMember() {
        MetaState after =
                settle(configured(1, 1, 2, 3), new Clusters().live(1, 3).node(2, NodeLiveness.ARRIVING));
        assertThat(members(after)).containsExactly(n(1), n(3));
        assertThat(after.requirePartition(P).ballot().number()).isEqualTo(2);
        assertThat(registered(after)).containsExactly(n(2));
    }

    @Test
    void restartedPrimaryHandsOverToTheBestLiveSecondary() {
        Clusters cluster = new Clusters()
                .node(1, NodeLiveness.ARRIVING)
                .live(2, 3)
                .replica(2, Role.SECONDARY, 1, 5)
                .replica(3, Role.SECONDARY, 1, 6);
        assertThat(members(settle(configured(1, 1, 2, 3), cluster))).containsExactly(n(3), n(2));
    }

    @Test
    void aMemberThatFailedUnderAnEarlierBallotDoesNotDisplaceTheRestartedOnes() {
        Clusters cluster = new Clusters()
                .node(1, NodeLiveness.ARRIVING)
                .node(2, NodeLiveness.ARRIVING)
                .live(3)
                .replica(1, Role.INACTIVE, 1, 5)
                .replica(2, Role.INACTIVE, 1, 6)
                .replica(3, Role.ERROR, 1, 6);

        MetaState after = settle(Clusters.configure(configured(1, 1, 2, 3), 2, 1, 2, 3), cluster);

        assertThat(members(after)).containsExactly(n(2));
    }

    @Test
    void decisionWaitsWhileAnotherMemberMayBeAlive() {
        MetaState before = configured(1, 1, 2);
        MetaState after =
                settle(before, new Clusters().node(1, NodeLiveness.ARRIVING).node(2, NodeLiveness.SILENT));
        assertThat(after).isEqualTo(before);
    }

    @Test
    void restartedLastMemberIsKept() {
        Clusters cluster = new Clusters().node(1, NodeLiveness.ARRIVING).replica(1, Role.INACTIVE, 1, 5);
        MetaState after = settle(configured(1, 1), cluster);
        assertThat(after.requirePartition(P).ballot().number()).isEqualTo(1);
        assertThat(registered(after)).containsExactly(n(1));
    }

    @Test
    void mostCompleteMemberIsKeptWhenAllRestart() {
        Clusters cluster = new Clusters()
                .node(1, NodeLiveness.ARRIVING)
                .node(2, NodeLiveness.ARRIVING)
                .node(3, NodeLiveness.ARRIVING)
                .replica(1, Role.INACTIVE, 1, 5)
                .replica(2, Role.INACTIVE, 1, 8)
                .replica(3, Role.INACTIVE, 1, 7);
        MetaState after = settle(configured(1, 1, 2, 3), cluster);
        assertThat(members(after)).containsExactly(n(2));
        assertThat(registered(after)).containsExactly(n(1), n(2), n(3));
    }

    @Test
    void restartedMemberContinuesAloneIfOthersAreDead() {
        Clusters cluster = new Clusters()
                .node(1, NodeLiveness.DEAD)
                .node(2, NodeLiveness.ARRIVING)
                .replica(2, Role.INACTIVE, 1, 8);
        assertThat(members(settle(configured(1, 1, 2), cluster))).containsExactly(n(2));
    }

    @Test
    void wipedNodeDoesNotReplaceDeadMembersThatMayHaveData() {
        Clusters cluster = new Clusters().node(1, NodeLiveness.DEAD).node(2, NodeLiveness.ARRIVING);
        MetaState after = settle(configured(1, 2, 1), cluster);
        assertThat(members(after)).containsExactly(n(1));
        assertThat(registered(after)).containsExactly(n(2));
    }

    private static MetaState settle(MetaState state, Clusters cluster) {
        List<MetaRecord> records = NodeRestartPlanner.settle(state, cluster.view(), 2);
        return state.replay(records);
    }

    private static List<HostPort> members(MetaState state) {
        return state.requirePartition(P).configuration().members();
    }

    private static List<HostPort> registered(MetaState state) {
        return state.nodes().stream().map(Node::address).toList();
    }
}
