package dev.sluice.integration.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.meta.state.Node;
import dev.sluice.meta.state.Partition;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.DrainNodeRequest;
import dev.sluice.wire.admin.ListAppsRequest;
import dev.sluice.wire.admin.SetMaxReplicaCountRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica server is its data, at any address, and discards no copy that may be the last. */
@ExtendWith(QuietServers.class)
final class MovedServersTest {
    private static final Gpid FIRST = new Gpid(Scenario.APP_ID, 0);

    private final Scenario scenario = new Scenario(1);
    private final Cluster cluster = scenario.cluster;
    private final List<SimulatedNode> nodes = List.copyOf(cluster.nodes());

    @BeforeEach
    void write() {
        scenario.await("the newest format", () -> cluster.state().format() == FormatVersions.NEWEST);
        scenario.put("row", 0);
    }

    @Test
    void aClusterMovesTwiceSwapsItsAddressesAndMovesBack() {
        List<HostPort> rotated = new ArrayList<>(subnet(3));
        Collections.rotate(rotated, 1);
        for (List<HostPort> addresses : List.of(subnet(2), subnet(3), rotated, subnet(1))) {
            move(addresses);
            scenario.requireEverywhere("row");
            assertThat(cluster.state().nodes())
                    .extracting(Node::address)
                    .containsExactlyInAnyOrderElementsOf(addresses);
        }
        assertThat(cluster.world().counts()).doesNotContainKeys("replicas set aside", "learned from a checkpoint");
    }

    @Test
    void serversWithTheOnlyCopiesSwapAddressesAndReturnOneByOne() {
        keepOneReplica();
        List<HostPort> rotated = new ArrayList<>(subnet(1));
        Collections.rotate(rotated, 1);
        cluster.readdress(nodes, rotated);
        for (SimulatedNode node : nodes) {
            scenario.start(node);
            cluster.journals().depose();
        }
        scenario.requireEverywhere("row");
    }

    @Test
    void aDroppedAppAndADrainMoveWithTheirServers() {
        scenario.drop(3_600);
        drain(nodes.get(0));
        move(subnet(2));
        assertThat(cluster.state().nodes())
                .filteredOn(Node::draining)
                .extracting(Node::address)
                .containsExactly(nodes.get(0).address());
        scenario.recall();
        scenario.requireEverywhere("row");
    }

    @Test
    void oneServerUnderANewAddressCopiesOnlyWhatItMissed() {
        SimulatedNode node = primary();
        HostPort old = node.address();
        cluster.readdress(List.of(node), subnet(2));
        scenario.await(
                "a failover",
                () -> cluster.state().partitions().stream()
                        .noneMatch(partition -> partition.configuration().hasMember(old)));
        scenario.run(200);
        scenario.put("missed", 0);
        scenario.start(node);

        scenario.requireEverywhere("missed");
        assertThat(scenario.holders(FIRST, "row")).contains(node.address());
        assertThat(cluster.state().findNode(old)).isEmpty();
        assertThat(cluster.world().counts()).doesNotContainKeys("replicas set aside", "learned from a checkpoint");
    }

    @Test
    void aCloneOfARunningServerJoinsAsAnotherServer() {
        List<Partition> before = List.copyOf(cluster.state().partitions());
        scenario.start(cluster.addClone(primary()));

        assertThat(cluster.state().nodes()).hasSize(Cluster.NODES + 1);
        assertThat(cluster.state().partitions()).containsExactlyElementsOf(before);
    }

    @Test
    void aStaleCloneDoesNotReplaceTheOnlyCopy() {
        keepOneReplica();
        SimulatedNode original = primary();
        SimulatedNode clone = cluster.addClone(original);
        scenario.put("later", 0);
        scenario.run(3_000);
        original.kill();
        scenario.start(clone);
        scenario.run(5_000);
        assertThat(clone.directories()).contains(FIRST.toString());

        scenario.start(original);
        scenario.requireEverywhere("later");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStaleCloneWaitsForTheOriginalUnderEveryLeader(boolean isDropped) {
        SimulatedNode original = primaryOfOneReplica();
        SimulatedNode clone = cluster.addClone(original);
        scenario.put("later", 0);
        if (isDropped) {
            scenario.drop(3_600);
        }
        original.kill();
        cluster.journals().depose();

        scenario.start(clone);
        if (isDropped) {
            scenario.recall();
        }
        clone.kill();
        cluster.journals().depose();
        scenario.start(clone);
        scenario.run(5_000);
        assertThat(scenario.diagnose().get(0))
                .contains("outdated copy", "last ran at " + original.address(), "--node " + clone.address());

        scenario.start(original);
        scenario.requireEverywhere("later");
    }

    @Test
    void aCrashedServerServesAgainAfterAStartAtAWrongAddress() {
        SimulatedNode node = primaryOfOneReplica();
        HostPort home = node.address();
        node.reboot();
        cluster.readdress(List.of(node), subnet(2));
        scenario.start(node);
        assertThat(cluster.state().requirePartition(FIRST).waitsForElection()).isTrue();

        node.reboot();
        cluster.readdress(List.of(node), List.of(home));
        scenario.start(node);

        scenario.requireEverywhere("row");
    }

    @ParameterizedTest
    @ValueSource(strings = {"together", "one by one", "dropped"})
    void allServersCrashAndRebootAtNewAddressesTwice(String how) {
        for (int subnet = 2; subnet <= 3; subnet++) {
            scenario.put("row " + subnet, 0);
            if (how.equals("dropped")) {
                scenario.drop(3_600);
            }
            for (SimulatedNode node : nodes) {
                node.reboot();
                node.kill();
                scenario.run(how.equals("one by one") ? 6_000 : 0);
            }
            cluster.readdress(nodes, subnet(subnet));
            nodes.forEach(scenario::start);
            if (how.equals("dropped")) {
                scenario.recall();
            }
            scenario.requireEverywhere("row " + subnet);
            scenario.run(15_000);
            assertThat(nodes).flatMap(SimulatedNode::directories).noneMatch(name -> name.endsWith(".diverged"));
        }
    }

    @Test
    void membersWithoutProofWaitForTheLastOfThem() {
        SimulatedNode last = primary();
        nodes.forEach(SimulatedNode::reboot);
        cluster.readdress(nodes, subnet(2));
        nodes.stream().filter(node -> node != last).forEach(scenario::start);
        scenario.run(5_000);
        assertThat(cluster.state().requirePartition(FIRST).waitsForElection()).isTrue();
        scenario.start(last);
        scenario.requireEverywhere("row");
    }

    @Test
    void clonesFromBeforeARestartElectNoPrimary() {
        List<SimulatedNode> clones = nodes.stream().map(cluster::addClone).toList();
        nodes.forEach(SimulatedNode::kill);
        nodes.forEach(scenario::start);
        scenario.run(5_000);
        cluster.readdress(nodes, subnet(2));
        cluster.readdress(clones, subnet(1));
        cluster.journals().depose();
        clones.forEach(scenario::start);
        scenario.run(5_000);
        assertThat(scenario.diagnose()).hasSize(4).allMatch(reason -> reason.contains("the last run is not back"));
    }

    @Test
    void everyLeaderReportsAnElectionWithoutProof() {
        nodes.forEach(SimulatedNode::kill);
        nodes.forEach(scenario::start);
        scenario.requireEverywhere("row");
        assertThat(listApp().isSetUnprovenRestarts()).isFalse();

        List<SimulatedNode> clones = nodes.stream().map(cluster::addClone).toList();
        scenario.put("later", 0);
        nodes.forEach(SimulatedNode::kill);
        cluster.journals().depose();
        cluster.disableInternalChecks();
        clones.forEach(scenario::start);
        scenario.run(5_000);
        cluster.journals().depose();
        scenario.run(5_000);

        assertThat(listApp().getUnprovenRestarts()).contains(FIRST.toString(), "without proof", "are missing");
    }

    private AppInfo listApp() {
        List<AppInfo> apps = new ArrayList<>();
        scenario.ask(AdminRpcs.LIST_APPS, new ListAppsRequest(), reply -> {
            apps.addAll(reply.getInfos());
            return reply.getErr();
        });
        return apps.get(0);
    }

    @Test
    void theOriginalsOutliveClonesThatNothingContradicted() {
        SimulatedNode original = primary();
        List<SimulatedNode> clones = nodes.stream().map(cluster::addClone).toList();
        scenario.put("later", 0);
        nodes.forEach(SimulatedNode::kill);
        cluster.journals().depose();
        cluster.disableInternalChecks();
        clones.forEach(scenario::start);
        scenario.run(5_000);
        assertThat(scenario.holders(FIRST, "row")).hasSize(Cluster.REPLICAS);
        IntStream.range(0, 10).forEach(row -> scenario.put("row " + row, 0));
        scenario.start(original);
        scenario.run(15_000);
        assertThat(findSetAside(original).orElseThrow().toString()).endsWith(".diverged");
    }

    @Test
    void staleClonesOfAllServersElectNoPrimary() {
        List<SimulatedNode> clones = nodes.stream().map(cluster::addClone).toList();
        scenario.put("later", 0);
        scenario.run(3_000);
        nodes.forEach(SimulatedNode::kill);
        clones.forEach(scenario::start);
        scenario.run(5_000);
        cluster.journals().depose();
        scenario.run(5_000);
        assertThat(scenario.diagnose()).allMatch(reason -> reason.contains("was committed, but the best copy ends"));
        assertThat(cluster.state().partitions()).allMatch(Partition::waitsForElection);

        nodes.forEach(scenario::start);
        scenario.requireEverywhere("later");
    }

    @Test
    void theOriginalOutlivesACloneThatAnOperatorChose() {
        SimulatedNode original = primaryOfOneReplica();
        SimulatedNode clone = cluster.addClone(original);
        put(FIRST, original, "given up");
        original.kill();
        scenario.start(clone);
        scenario.run(1_000);
        cluster.disableInternalChecks();
        cluster.state().partitions().stream()
                .filter(Partition::waitsForElection)
                .forEach(partition -> scenario.assignPrimary(partition.gpid(), clone));
        scenario.run(1_000);
        // The clone's decrees overtake the original's.
        IntStream.range(0, 10).forEach(row -> put(FIRST, clone, "row " + row));
        cluster.journals().depose();

        scenario.start(original);
        scenario.run(30_000);

        assertThat(findSetAside(original).orElseThrow().toString()).endsWith(".diverged");

        // Later moves still free their space, also that of a replica that has had no write since it learned.
        for (int move = 0; move < 2; move++) {
            SimulatedNode drained = primary();
            drain(drained);
            scenario.await(
                    "the deletion",
                    () -> drained.directories().stream()
                                    .filter(name -> name.startsWith(FIRST.toString()))
                                    .count()
                            == (drained == original ? 1 : 0));
        }
    }

    @Test
    void aCopyThatWasSetAsideIsKeptIfThePartitionRestartsFromAnOlderOne() {
        SimulatedNode former = primaryOfOneReplica();
        SimulatedNode clone = cluster.addClone(former);
        put(FIRST, former, "given up");
        drain(former);
        scenario.await("the removal", () -> findSetAside(former).isPresent());
        primary().loseDisk();
        cluster.disableInternalChecks();
        scenario.start(clone);
        scenario.run(5_000);

        scenario.assignPrimary(FIRST, clone);
        scenario.run(30_000);

        assertThat(findSetAside(former).orElseThrow().toString()).endsWith(".diverged");
    }

    @Test
    void anEmptyServerAtTheOldAddressGetsNeitherTheDrainNorThePartitions() {
        SimulatedNode moving = primaryOfOneReplica();
        SimulatedNode empty = cluster.addClone(moving);
        empty.loseDisk();
        HostPort old = moving.address();
        moving.kill();
        drain(moving);
        cluster.readdress(List.of(moving, empty), List.of(subnet(2).get(0), old));

        scenario.start(empty);
        assertThat(cluster.state().isDraining(old)).isFalse();
        cluster.journals().depose();
        scenario.start(moving);

        assertThat(cluster.state().nodes())
                .filteredOn(Node::draining)
                .extracting(Node::address)
                .containsExactly(moving.address());
        scenario.requireEverywhere("row");
    }

    @Test
    void aStaleCloneDoesNotReplaceTheLastMember() {
        SimulatedNode original = primary();
        SimulatedNode clone = cluster.addClone(original);
        List<SimulatedNode> others =
                nodes.stream().filter(node -> node != original).toList();
        scenario.put("after the clone", 0);
        others.forEach(SimulatedNode::kill);
        byte[] key = "in progress".getBytes(UTF_8);
        scenario.replica(original.address(), FIRST)
                .write(List.of(new RowChange(key, StoredValue.of(0, 0, key))), (decree, error) -> {});
        scenario.run(5_000);
        assertThat(scenario.holders(FIRST, "in progress"))
                .as("logged, but not committed alone")
                .isEmpty();

        original.kill();
        scenario.start(clone);
        scenario.run(5_000);
        assertThat(PrimaryIsolation.servingPrimary(clone, FIRST)).isNull();

        others.forEach(scenario::start);
        scenario.run(5_000);
        assertThat(primary()).as("a former member with every committed write").isIn(others);
        scenario.start(original);
        scenario.awaitHealthy();
        assertThat(scenario.holders(FIRST, "in progress")).isEmpty();
        scenario.requireEverywhere("after the clone");
    }

    @Test
    void aFormerMemberKeepsItsCopyWhileTheMembersAreDead() {
        SimulatedNode former = primary();
        former.kill();
        scenario.awaitHealthy();
        nodes.forEach(SimulatedNode::kill);
        scenario.run(15_000);
        scenario.start(former);
        scenario.run(10_000);
        assertThat(former.directories()).contains(FIRST.toString());

        nodes.stream().filter(node -> node != former).forEach(SimulatedNode::start);
        scenario.requireEverywhere("row");
    }

    @Test
    void aCopyThatWasSetAsideOutlivesTheMembersAndCanBeBroughtBack() throws IOException {
        SimulatedNode former = primary();
        drain(former);
        scenario.await("the removal", () -> findSetAside(former).isPresent());
        Path copy = findSetAside(former).orElseThrow();
        nodes.stream().filter(node -> node != former).forEach(SimulatedNode::loseDisk);
        scenario.run(20_000);

        assertThat(findSetAside(former)).contains(copy);
        assertThat(scenario.diagnose().get(0))
                .contains(copy + " on " + former.address(), "rename the directory to 1.0")
                .doesNotContain("--force");

        former.kill();
        former.machine().disk().rename(copy, copy.resolveSibling("1.0"));
        nodes.forEach(scenario::start);
        scenario.assignPrimary(FIRST, former);
        scenario.run(5_000);
        assertThat(scenario.holders(FIRST, "row")).hasSizeGreaterThanOrEqualTo(Cluster.REPLICAS);
    }

    @Test
    void aCopyIsDeletedWhileTheMembersHoldItsPartition() {
        SimulatedNode former = primary();
        drain(former);
        scenario.await("the deletion", () -> former.directories().stream().noneMatch(name -> name.startsWith("1.")));
    }

    private static Optional<Path> findSetAside(SimulatedNode node) {
        return node.directories().stream()
                .filter(name -> name.startsWith(FIRST + "."))
                .map(name -> Path.of("/data", name))
                .findFirst();
    }

    private void put(Gpid gpid, SimulatedNode primary, String row) {
        byte[] key = row.getBytes(UTF_8);
        scenario.replica(primary.address(), gpid)
                .write(List.of(new RowChange(key, StoredValue.of(0, 0, key))), (decree, error) -> {});
        scenario.run(200);
    }

    private SimulatedNode primaryOfOneReplica() {
        keepOneReplica();
        return primary();
    }

    private void keepOneReplica() {
        assertThat(scenario.ask(
                        AdminRpcs.SET_MAX_REPLICA_COUNT,
                        new SetMaxReplicaCountRequest().setAppName(Scenario.APP).setMaxReplicaCount(1),
                        reply -> reply.getErr()))
                .isEqualTo("ERR_OK");
        scenario.run(8_000);
    }

    private void drain(SimulatedNode node) {
        assertThat(scenario.ask(
                        AdminRpcs.DRAIN_NODE,
                        new DrainNodeRequest(node.address().toString(), false),
                        reply -> reply.getErr()))
                .isEqualTo("ERR_OK");
    }

    private SimulatedNode primary() {
        return cluster.node(
                Objects.requireNonNull(cluster.state().requirePartition(FIRST).primary()));
    }

    private void move(List<HostPort> addresses) {
        cluster.readdress(nodes, addresses);
        nodes.forEach(SimulatedNode::start);
        scenario.await("the registrations", () -> nodes.stream().allMatch(node -> node.isRegistered(cluster.state())));
    }

    private static List<HostPort> subnet(int number) {
        return IntStream.rangeClosed(1, Cluster.NODES)
                .mapToObj(host -> new HostPort("10.0." + number + "." + host, 34801))
                .toList();
    }
}
