package dev.sluice.integration.simulation;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.testing.SimulatedNetwork.Defect;
import dev.sluice.common.rpc.testing.SimulatedNetwork.Weather;
import dev.sluice.replica.ReplicaWiring;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Injects random faults, limited to those that the cluster guarantees to survive.
 *
 * <ul>
 *   <li>Any number of processes may be killed. Their written data survives.
 *   <li>A machine may lose power and its unsynced data. Without log fsync this hits one machine at a time, while the others are
 *       connected, until it has restarted and given up its replicas. With log fsync all machines may lose power at once.
 *   <li>Disks fail or stall one at a time, but may all be full at once.
 *   <li>A machine may lose its disk while every partition has all its members, and return under a new address.
 *   <li>The files of one replica server at a time may be corrupted, while any processes crash ({@link StorageFaults}).
 *   <li>Any replica servers may restart under new or exchanged addresses, and a copy of a running server's disk may start.
 *   <li>One server's wall clock may be wrong by seconds or by months.
 *   <li>The network may fail arbitrarily, and processes may pause for any time.
 * </ul>
 */
final class Faults {
    private final Cluster cluster;
    private final World world;
    private final ForkableRandom chance;
    private final HostPort client;
    private final boolean logFsync;
    private final StorageFaults storage;
    private boolean healed;
    private @Nullable SimulatedProcess leaving;
    private @Nullable SimulatedNode powerless;
    private long disksFailUntilMs;

    Faults(Cluster cluster, HostPort client, boolean logFsync) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.chance = cluster.random().fork("faults");
        this.client = client;
        this.logFsync = logFsync;
        this.storage =
                new StorageFaults(cluster, () -> !hasMemberWithLostData() && isFaultFree(cluster.faultOfPartitions()));
    }

    void start() {
        later(chance.between(100, 600), this::next);
    }

    /** In some runs, fills the disks of some or all nodes. Like the faults below, it uses its own random stream. */
    void fillDisks() {
        ForkableRandom ofDisks = cluster.random().fork("full disks");
        if (ofDisks.oneIn(4)) {
            later(ofDisks.between(500, 3_000), () -> {
                boolean all = ofDisks.nextBoolean();
                List<SimulatedNode> full = cluster.nodes().stream()
                        .filter(node -> all || ofDisks.nextBoolean())
                        .toList();
                count("fault: disks full");
                world.logEvent("the disks of " + full + " are full");
                full.forEach(node -> node.machine().fillDisk());
                later(ofDisks.between(500, 3_000), () -> {
                    world.logEvent("the disks have room again");
                    full.forEach(node -> node.machine().repairDisk());
                });
            });
        }
    }

    /** In some runs, a disk hangs or is slow, at the longest until everything heals. */
    void stallDisk() {
        ForkableRandom ofDisks = cluster.random().fork("stalled disks");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofDisks.oneIn(4)) {
            later(ofDisks.between(100, 3_000), () -> {
                Machine machine = cluster.nodes()
                        .get(ofDisks.nextInt(cluster.nodes().size()))
                        .machine();
                count("fault: disk stalls");
                world.logEvent("the disk of " + machine + " stalls");
                if (ofDisks.oneIn(3)) {
                    machine.speed().slowDown(ofDisks.between(50, 1_000));
                } else {
                    machine.speed().hang(ofDisks.nextBoolean());
                }
                later(ofDisks.between(500, 6_000), machine.speed()::recover);
            });
        }
    }

    /** In some runs, only the reads of a disk hang or are slow. */
    void stallReads() {
        ForkableRandom ofDisks = cluster.random().fork("stalled reads");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofDisks.oneIn(4)) {
            later(ofDisks.between(100, 3_000), () -> {
                Machine machine = cluster.nodes()
                        .get(ofDisks.nextInt(cluster.nodes().size()))
                        .machine();
                count("fault: reads stall");
                world.logEvent("the reads of " + machine + " stall");
                if (ofDisks.oneIn(3)) {
                    machine.speed().slowDownReads(ofDisks.between(50, 1_000));
                } else {
                    machine.speed().hangReads();
                }
                later(ofDisks.between(500, 6_000), machine.speed()::recover);
            });
        }
    }

    /** In some runs, the store hangs on one server, at the longest until everything heals. */
    void hangStore() {
        ForkableRandom ofStores = cluster.random().fork("hung stores");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofStores.oneIn(4)) {
            later(ofStores.between(100, 3_000), () -> {
                SimulatedNode node =
                        cluster.nodes().get(ofStores.nextInt(cluster.nodes().size()));
                count("fault: store hangs");
                world.logEvent("the store hangs on " + node);
                node.mount().hang("", ofStores.nextBoolean());
                later(ofStores.between(500, 12_000), node.mount()::wake);
            });
        }
    }

    /** In some runs, a firewall drops the connections to one replica server, or those from it to the other replica servers. */
    void raiseFirewall() {
        ForkableRandom ofLinks = cluster.random().fork("firewalls");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofLinks.oneIn(4)) {
            later(ofLinks.between(100, 3_000), () -> {
                if (!hasMemberWithLostData()) {
                    count("fault: firewall");
                    firewall(
                            cluster,
                            cluster.nodes()
                                    .get(ofLinks.nextInt(cluster.nodes().size()))
                                    .address(),
                            ofLinks.nextBoolean());
                }
            });
        }
    }

    static void firewall(Cluster cluster, HostPort server, boolean isInbound) {
        cluster.world().logEvent("a firewall drops connections " + (isInbound ? "to " : "from ") + server);
        Stream<HostPort> nodes = cluster.nodes().stream().map(SimulatedNode::address);
        if (isInbound) {
            Stream.concat(nodes, cluster.metaAddresses().stream())
                    .filter(other -> !other.equals(server))
                    .forEach(other -> cluster.network().firewall(other, server));
            cluster.network().firewall(Workload.SELF, server);
        } else {
            nodes.forEach(other -> cluster.network().firewall(server, other));
        }
    }

    /** In some runs, the links between one replica server and the others pass only small messages, or lose many. */
    void degradeLinks() {
        ForkableRandom ofLinks = cluster.random().fork("degraded links");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofLinks.oneIn(4)) {
            later(ofLinks.between(100, 5_000), () -> {
                if (!hasMemberWithLostData()) {
                    HostPort sick = cluster.nodes()
                            .get(ofLinks.nextInt(cluster.nodes().size()))
                            .address();
                    Defect defect = ofLinks.nextBoolean()
                            ? new Defect(ofLinks.between(150, 300), 0)
                            : new Defect(Integer.MAX_VALUE, 0.4);
                    count("fault: degraded links");
                    world.logEvent("the links of " + sick + " have " + defect);
                    cluster.nodes().forEach(other -> cluster.network().degrade(sick, other.address(), defect));
                }
            });
        }
    }

    /** In some runs, two meta servers die for longer than the leases last; in half of those, during a publish. */
    void loseQuorum() {
        ForkableRandom ofQuorum = cluster.random().fork("quorum");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofQuorum.oneIn(5)) {
            later(ofQuorum.between(500, 5_000), () -> loseQuorum(ofQuorum, ofQuorum.nextBoolean()));
        }
    }

    private void loseQuorum(ForkableRandom ofQuorum, boolean awaitsPublish) {
        boolean publishes = cluster.state().loads().byApp().values().stream()
                .anyMatch(load -> load.phase().isPublished() && load.phase().isLoading());
        if (hasMemberWithLostData() || (awaitsPublish && !publishes)) {
            later(5, () -> loseQuorum(ofQuorum, awaitsPublish));
            return;
        }
        count("fault: quorum lost");
        List<SimulatedMeta> victims = new ArrayList<>(cluster.metas());
        world.logEvent("the quorum is lost, sparing "
                + victims.remove(ofQuorum.nextInt(victims.size())).machine());
        victims.forEach(SimulatedMeta::kill);
        later(
                ofQuorum.between(1_200, 2_500),
                () -> victims.stream().filter(meta -> !meta.machine().isAlive()).forEach(SimulatedMeta::start));
    }

    /** In some runs, a node loses its disk during a load. */
    void loseDisk() {
        ForkableRandom ofDisks = cluster.random().fork("lost disks");
        if (ofDisks.nextBoolean()) {
            later(ofDisks.between(500, 4_000), () -> loseDiskInALoad(ofDisks));
        }
    }

    /** In some runs, replica servers restart under other addresses. */
    void changeAddresses() {
        ForkableRandom ofAddresses = cluster.random().fork("addresses");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofAddresses.oneIn(4)) {
            later(ofAddresses.between(500, 5_000), () -> changeAddresses(ofAddresses, 2));
        }
    }

    private void changeAddresses(ForkableRandom ofAddresses, int subnet) {
        if (!hasMemberWithLostData() && !storage.isUnrepaired()) {
            boolean all = ofAddresses.oneIn(3);
            List<SimulatedNode> moving = cluster.nodes().stream()
                    .filter(node -> all || ofAddresses.nextBoolean())
                    .toList();
            List<HostPort> addresses = new ArrayList<>();
            boolean swaps = ofAddresses.nextBoolean();
            for (SimulatedNode node : moving) {
                addresses.add(
                        swaps ? node.address() : new HostPort("10.1." + subnet + "." + (addresses.size() + 1), 34801));
            }
            Collections.rotate(addresses, 1);
            count(swaps ? "fault: addresses swapped" : "fault: new addresses");
            cluster.readdress(moving, addresses);
            moving.forEach(cluster::restartLater);
        }
        later(ofAddresses.between(500, 6_000), () -> changeAddresses(ofAddresses, subnet + 1));
    }

    /** In some runs, a further server starts from a snapshot of another's disk. */
    void cloneDisk() {
        ForkableRandom ofClones = cluster.random().fork("clones");
        if (cluster.bugInjection().equals(BugInjection.NONE) && ofClones.oneIn(6)) {
            later(ofClones.between(200, 4_000), () -> {
                if (!hasMemberWithLostData() && !storage.isUnrepaired()) {
                    count("fault: disk cloned");
                    // The clone's stale replicas are the one damaged copy that a partition survives.
                    storage.stop();
                    cluster.restartLater(cluster.addClone(cluster.nodes().get(ofClones.nextInt(Cluster.NODES))));
                }
            });
        }
    }

    /** In some runs, meta servers are killed during disk operations. */
    void breakCheckpoints() {
        ForkableRandom ofMetas = cluster.random().fork("checkpoints");
        if (ofMetas.nextBoolean()) {
            later(ofMetas.between(200, 2_000), () -> breakNextCheckpoint(ofMetas));
        }
    }

    /** In some runs, meta servers are replaced by ones with empty disks. */
    void replaceMetaServers() {
        ForkableRandom ofMembers = cluster.random().fork("members");
        if (ofMembers.nextBoolean()) {
            later(ofMembers.between(500, 4_000), () -> replaceNextMetaServer(ofMembers));
        }
    }

    /** In some runs, a node shuts down gracefully and notifies the leader. */
    void stopGracefully() {
        ForkableRandom ofStops = cluster.random().fork("orderly stops");
        if (ofStops.oneIn(3)) {
            later(
                    ofStops.between(500, 4_000),
                    () -> stopGracefully(
                            cluster.nodes().get(ofStops.nextInt(cluster.nodes().size()))));
        }
    }

    /** In some runs, one server's wall clock is wrong for a while. The other random choices of a seed stay the same. */
    void misadjustClock() {
        ForkableRandom ofClocks = cluster.random().fork("clocks");
        if (ofClocks.oneIn(3)) {
            later(ofClocks.between(200, 4_000), () -> misadjustClock(ofClocks));
        }
    }

    /** In two runs of three, the files of one replica server at a time are damaged; in half, meta images. */
    void damageStorage() {
        new MetaImageFaults(cluster, this::later).start();
        if (!cluster.random().fork("storage faults").oneIn(3)) {
            storage.start();
        }
    }

    private void misadjustClock(ForkableRandom ofClocks) {
        SimulatedMeta leader = cluster.leader();
        Machine machine = leader != null && ofClocks.nextBoolean()
                ? leader.machine()
                : cluster.nodes().get(ofClocks.nextInt(cluster.nodes().size())).machine();
        long errorMs = (ofClocks.nextBoolean() ? 1L : -1L) << ofClocks.between(12, 34);
        count("fault: wrong clock");
        world.logEvent("the clock of " + machine + " is off by " + errorMs + " ms");
        machine.setWallError(errorMs);
        world.time().schedule(ofClocks.between(200, 3_000), () -> machine.setWallError(0));
    }

    private void stopGracefully(SimulatedNode node) {
        ReplicaWiring wired = node.wired();
        SimulatedProcess process = node.machine().process();
        if (wired == null || process == null || hasMemberWithLostData()) {
            return;
        }
        count("fault: replica server stopped in order");
        world.logEvent(node + " is asked to end");
        leaving = process;
        var _ = wired.stream().leave().thenRun(() -> world.time().schedule(0, () -> killIfStillStopping(node)));
    }

    private void killIfStillStopping(SimulatedNode node) {
        if (leaving != null && leaving.equals(node.machine().process())) {
            killNow(node);
        }
    }

    private void replaceNextMetaServer(ForkableRandom ofMembers) {
        int index = ofMembers.nextInt(cluster.metas().size());
        if (cluster.journals().renew(index)) {
            SimulatedMeta victim = cluster.metas().get(index);
            count("fault: meta server replaced");
            world.logEvent(victim.machine() + " is replaced by one with an empty disk");
            victim.loseDisk();
            later(ofMembers.between(50, 2_000), () -> {
                if (!victim.machine().isAlive()) {
                    victim.start();
                }
            });
        }
        later(ofMembers.between(1_000, 4_000), () -> replaceNextMetaServer(ofMembers));
    }

    private void breakNextCheckpoint(ForkableRandom ofMetas) {
        SimulatedMeta victim =
                cluster.metas().get(ofMetas.nextInt(cluster.metas().size()));
        if (cluster.metas().stream().allMatch(meta -> meta.machine().isAlive())) {
            count("fault: meta server killed at its disk");
            victim.machine().killAfterOperations(ofMetas.nextInt(30));
        }
        later(ofMetas.between(500, 3_000), () -> breakNextCheckpoint(ofMetas));
    }

    private void loseDiskInALoad(ForkableRandom ofDisks) {
        boolean loads = cluster.state().loads().byApp().values().stream()
                .anyMatch(load -> load.phase().isLoading());
        if (!loads || hasMemberWithLostData() || storage.isUnrepaired() || !isFaultFree(cluster.faultOfPartitions())) {
            later(20, () -> loseDiskInALoad(ofDisks));
            return;
        }
        SimulatedNode node = cluster.nodes().get(ofDisks.nextInt(cluster.nodes().size()));
        count("fault: disk lost in a load");
        world.logEvent(node + " loses its disk, and gets another address");
        cluster.replace(node);
    }

    /** Stops injecting faults, repairs the network and the disks, and restarts all stopped servers. */
    void heal() {
        healed = true;
        storage.stop();
        world.logEvent("everything heals");
        cluster.network().heal();
        cluster.network().setConditions(Weather.FINE);
        for (SimulatedNode node : cluster.nodes()) {
            killIfStillStopping(node);
            node.machine().repairDisk();
            node.machine().speed().recover();
            node.mount().wake();
            resume(node.machine());
            if (!node.machine().isAlive()) {
                node.start();
            }
        }
        for (SimulatedMeta meta : cluster.metas()) {
            meta.machine().repairDisk();
            resume(meta.machine());
            if (!meta.machine().isAlive()) {
                meta.start();
            }
        }
    }

    private void later(long ms, Runnable task) {
        world.time().schedule(ms, () -> {
            if (!healed) {
                task.run();
            }
        });
    }

    private void next() {
        if (hasMemberWithLostData()) {
            count("pause for a machine without its page cache");
        } else {
            breakSomething();
        }
        later(chance.between(100, 1_200), this::next);
    }

    /** Returns true while a node that lost unsynced data may still be considered a member. */
    private boolean hasMemberWithLostData() {
        SimulatedNode suspect = powerless;
        if (suspect == null) {
            return false;
        }
        if (suspect.machine().isAlive() && suspect.isRegistered(cluster.state())) {
            powerless = null;
        }
        return powerless != null;
    }

    private void breakSomething() {
        switch (chance.nextInt(17)) {
            case 0, 1 -> kill(any());
            case 2 -> killBetweenSteps(any());
            case 3 -> losePower();
            case 4, 5 -> pause(any().machine(), chance.between(100, 3_000));
            case 6 -> pauseMetaLeader();
            case 7, 8 -> partition();
            case 9 -> oneWay();
            case 10 -> isolateMetaLeader();
            case 11 -> degradeNetwork();
            case 12 -> breakConnections();
            case 13 -> {
                count("fault: meta leader deposed");
                world.logEvent("the meta leader is deposed");
                cluster.journals().depose();
            }
            case 14 -> killMeta();
            case 15 -> isolateLeaderWithNode();
            default -> failDisk();
        }
    }

    private SimulatedNode any() {
        return cluster.nodes().get(chance.nextInt(cluster.nodes().size()));
    }

    private void count(String what) {
        world.count(what);
    }

    private void kill(SimulatedNode node) {
        if (chance.oneIn(12)) {
            count("fault: all replica servers killed");
            cluster.nodes().forEach(this::killNow);
        } else {
            killNow(node);
        }
    }

    private void killNow(SimulatedNode node) {
        if (node.machine().isAlive()) {
            count("fault: replica server killed");
            world.logEvent(node + " is killed");
            node.kill();
            cluster.restartLater(node);
        }
    }

    private void killBetweenSteps(SimulatedNode node) {
        if (node.machine().isAlive()) {
            node.machine().killAfterOperations(chance.nextInt(60));
        }
    }

    private void losePower() {
        if (logFsync) {
            boolean all = chance.oneIn(3);
            for (SimulatedNode node : all ? cluster.nodes() : List.of(any())) {
                losePower(node);
            }
            if (all) {
                count("fault: power lost everywhere");
            }
            return;
        }
        // The other nodes must stay up until the leader has removed this node from its partitions.
        if (!storage.isUnrepaired() && isFaultFree(cluster.faults())) {
            SimulatedNode node = any();
            powerless = node;
            for (SimulatedNode other : cluster.nodes()) {
                other.machine().repairDisk();
            }
            losePower(node);
        }
    }

    private boolean isFaultFree(String faults) {
        return faults.isEmpty()
                && (leaving == null || !leaving.isAlive())
                && cluster.nodes().stream().allMatch(cluster::isConnectedToLeader)
                && cluster.network().isHealthy();
    }

    private void losePower(SimulatedNode node) {
        count("fault: power lost");
        world.logEvent(node + " loses power");
        node.losePower();
        cluster.restartLater(node);
    }

    private void pause(Machine machine, int ms) {
        SimulatedProcess process = machine.process();
        if (process != null && process.isRunning()) {
            count("fault: pause");
            world.logEvent(machine + " stands still for " + ms + " ms");
            process.pause();
            world.time().schedule(ms, process::resume);
        }
    }

    private static void resume(Machine machine) {
        SimulatedProcess process = machine.process();
        if (process != null && process.isAlive() && process.isPaused()) {
            process.resume();
        }
    }

    private void pauseMetaLeader() {
        SimulatedMeta leader = cluster.leader();
        if (leader != null) {
            count("fault: meta leader paused");
            pause(leader.machine(), chance.between(100, 3_000));
        }
    }

    private List<HostPort> allAddresses() {
        return Stream.of(
                        cluster.nodes().stream().map(SimulatedNode::address),
                        cluster.metaAddresses().stream(),
                        Stream.of(client))
                .flatMap(each -> each)
                .toList();
    }

    /** Splits the network randomly into two sides. */
    private void partition() {
        List<HostPort> one = new ArrayList<>();
        List<HostPort> other = new ArrayList<>();
        allAddresses().forEach(address -> (chance.oneIn(3) ? one : other).add(address));
        count("fault: partition");
        world.logEvent("apart: " + one);
        for (HostPort left : one) {
            for (HostPort right : other) {
                cluster.network().block(left, right);
                cluster.network().block(right, left);
            }
        }
        healNetworkLater();
    }

    /** Blocks one endpoint's inbound or outbound traffic, with one peer or with all. */
    private void oneWay() {
        List<HostPort> all = allAddresses();
        HostPort one = all.get(chance.nextInt(all.size()));
        boolean hears = chance.nextBoolean();
        List<HostPort> others = chance.nextBoolean() ? all : List.of(all.get(chance.nextInt(all.size())));
        count("fault: one-way partition");
        world.logEvent(one + (hears ? " is not heard by " : " hears nothing of ") + others);
        for (HostPort other : others) {
            if (!other.equals(one)) {
                cluster.network().block(hears ? one : other, hears ? other : one);
            }
        }
        healNetworkLater();
    }

    private void isolateMetaLeader() {
        SimulatedMeta leader = cluster.leader();
        if (leader == null) {
            return;
        }
        count("fault: meta leader isolated");
        // Usually isolate it only from the other meta servers, so that the nodes still reach it.
        boolean fromNodes = chance.oneIn(3);
        world.logEvent(
                leader.address() + " is apart from the other meta servers" + (fromNodes ? " and all nodes" : ""));
        for (HostPort other : fromNodes ? allAddresses() : cluster.metaAddresses()) {
            if (!other.equals(leader.address())) {
                cluster.network().block(leader.address(), other);
                cluster.network().block(other, leader.address());
            }
        }
        healNetworkLater();
    }

    /** Partitions the meta leader and one node together from the other servers. Clients can reach both sides. */
    private void isolateLeaderWithNode() {
        SimulatedMeta leader = cluster.leader();
        if (leader == null) {
            return;
        }
        count("fault: meta leader and a node apart from the others");
        List<HostPort> apart = List.of(leader.address(), any().address());
        world.logEvent("apart: " + apart);
        for (HostPort one : apart) {
            for (HostPort other : allAddresses()) {
                if (!apart.contains(other) && !other.equals(client)) {
                    cluster.network().block(one, other);
                    cluster.network().block(other, one);
                }
            }
        }
        healNetworkLater();
    }

    private void healNetworkLater() {
        later(chance.between(100, 3_500), () -> {
            world.logEvent("the network is whole again");
            cluster.network().heal();
        });
    }

    private void degradeNetwork() {
        count("fault: bad weather");
        Weather bad = new Weather(0, chance.oneIn(3) ? 80 : 10, chance.nextInt(3) * 0.02, chance.nextInt(3) * 0.1);
        world.logEvent("weather: " + bad);
        cluster.network().setConditions(bad);
        later(chance.between(500, 4_000), () -> cluster.network().setConditions(Weather.FINE));
    }

    private void breakConnections() {
        List<HostPort> all = allAddresses();
        HostPort one = all.get(chance.nextInt(all.size()));
        count("fault: connections broken");
        world.logEvent("all connections of " + one + " break");
        cluster.network().breakConnections(one);
    }

    private void killMeta() {
        SimulatedMeta leader = cluster.leader();
        long down = cluster.metas().stream()
                .filter(meta -> !meta.machine().isAlive())
                .count();
        SimulatedMeta victim = leader != null && chance.nextBoolean()
                ? leader
                : cluster.metas().get(chance.nextInt(cluster.metas().size()));
        if (down == 0 || chance.oneIn(3)) {
            count("fault: meta server killed");
            world.logEvent(victim.machine() + " is killed");
            victim.kill();
            later(chance.between(50, 2_000), () -> {
                if (!victim.machine().isAlive()) {
                    victim.start();
                }
            });
        }
    }

    private void failDisk() {
        if (world.nowMs() >= disksFailUntilMs && cluster.faults().isEmpty()) {
            SimulatedNode node = any();
            int ms = chance.between(50, 800);
            disksFailUntilMs = world.nowMs() + ms + 3_000;
            count("fault: disk fails");
            world.logEvent("the disk of " + node + " fails for " + ms + " ms");
            node.machine().failDisk(ms);
        }
    }
}
