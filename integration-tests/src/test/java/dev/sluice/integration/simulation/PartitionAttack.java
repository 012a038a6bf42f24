package dev.sluice.integration.simulation;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.testing.SimulatedNetwork.Weather;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import dev.sluice.replica.driver.Replica;
import dev.sluice.wire.admin.ConfigType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into one partition right after its state changes, when only some servers know of the change. Each seed uses only a few
 * kinds of fault, because one kind often undoes what another has prepared: a restart, for example, ends a replica's eligibility.
 */
final class PartitionAttack {
    private static final Gpid GPID = new Gpid(1, 0);

    /** Every message takes time, so that a fault can overtake the news of a change. */
    private static final Weather USUAL = new Weather(1, 4, 0, 0);

    private static final int ACTIVE_MAX = 3;
    private static final long RECOVERY_MS_MAX = 3_000;

    enum Kind {
        ONE_LINK,
        ALL_PEERS,
        FROM_PEERS,
        LATE_DIRECTIVES,
        LATE_REPORTS,
        ISOLATION,
        PAUSE,
        CRASH,
        CRASH_IN_BROADCAST,
        CRASH_OF_ALL,
        LOST_LOG_TAIL,
        HUNG_DISK,
        NEW_META_LEADER,
        HANDOVER,
        REORDERING
    }

    private record Fault(String name, long endMs, Runnable repair) {}

    private final Cluster cluster;
    private final World world;
    private final Administrator administrator;
    private final ForkableRandom chance;
    private final Workload clients;
    private final boolean logFsync;
    private final List<Kind> kinds = new ArrayList<>(List.of(Kind.values()));
    private final List<Fault> active = new ArrayList<>();
    private final boolean delaysNews;
    private Partition partition;
    private List<Object> facts = List.of();
    private long changes;
    private @Nullable SimulatedNode damaged;

    PartitionAttack(Cluster cluster, Administrator administrator, Workload clients, boolean logFsync) {
        this.clients = clients;
        this.cluster = cluster;
        this.world = cluster.world();
        this.administrator = administrator;
        this.logFsync = logFsync;
        this.chance = cluster.random().fork("attack");
        this.partition = cluster.state().requirePartition(GPID);
        this.delaysNews = chance.nextBoolean();
        Collections.shuffle(kinds, chance);
        kinds.subList(chance.between(1, 3), kinds.size()).clear();
        // Every seed needs a way to make logs diverge, and a way to change the primary.
        kinds.add(anyOf(List.of(Kind.ONE_LINK, Kind.ALL_PEERS, Kind.FROM_PEERS)));
        kinds.add(anyOf(List.of(Kind.CRASH_IN_BROADCAST, Kind.CRASH_IN_BROADCAST, Kind.ISOLATION, Kind.HANDOVER)));
    }

    /** Ends with the repair of all faults. */
    void run(long ms) {
        world.logEvent("the attack uses " + kinds);
        cluster.network().setConditions(USUAL);
        for (long endMs = world.nowMs() + ms; world.nowMs() < endMs; ) {
            // A partition that is always down has nothing to lose.
            follow(RECOVERY_MS_MAX, () -> cluster.faultOfPartitions().isEmpty());
            visit();
            follow(chance.between(10, 40), () -> false);
            for (int faults = chance.between(2, 7); faults > 0; faults--) {
                if (!active.isEmpty() && (active.size() >= ACTIVE_MAX || chance.oneIn(3))) {
                    repair(anyOf(active)::equals);
                }
                inject(anyOf(kinds), chance.nextBoolean() ? primary() : anyOf(cluster.nodes()));
                visit();
                facts = observe();
                long awaited = changes + chance.between(1, 5);
                follow(anyOf(List.of(20, 2_000, 2_000)), () -> changes >= awaited);
            }
            repair(fault -> true);
        }
    }

    /** Runs the cluster for at most that long, and reacts to each change of the partition within its millisecond. */
    private void follow(long ms, BooleanSupplier isDone) {
        for (long endMs = world.nowMs() + ms; world.nowMs() < endMs && !isDone.getAsBoolean(); ) {
            Partition earlier = partition;
            world.runUntil(world.time().nextAtMs());
            repair(fault -> fault.endMs() <= world.nowMs());
            List<Object> now = observe();
            if (!now.equals(facts)) {
                facts = now;
                changes++;
                visit();
            }
            if (delaysNews && !partition.equals(earlier) && chance.nextBoolean()) {
                // The last primary keeps its lease, and acts on the old configuration.
                world.logEvent("the news is late at " + earlier.primary());
                List<HostPort> primary = List.of(Objects.requireNonNull(earlier.primary()));
                long lateMs = chance.between(10, 1_000);
                world.time().schedule(lateMs, block(cluster.metaAddresses(), primary));
                if (chance.nextBoolean()) {
                    List<HostPort> promoted = partition.configuration().members().stream()
                            .filter(member ->
                                    !earlier.configuration().hasMember(member) || member.equals(partition.primary()))
                            .toList();
                    world.time().schedule(lateMs, block(primary, promoted));
                    world.time().schedule(lateMs, block(promoted, primary));
                }
            }
        }
    }

    private void visit() {
        for (SimulatedNode node : cluster.nodes()) {
            Replica replica = node.find(GPID);
            if (replica != null && replica.view().serving()) {
                clients.visit(node.address());
            }
        }
    }

    private List<Object> observe() {
        MetaState state = cluster.state();
        Partition latest = state.findPartition(GPID).orElse(partition);
        if (!latest.equals(partition)) {
            partition = latest;
            world.logEvent(latest.configuration() + ", voters " + latest.voters() + ", " + latest.eligibility());
        }
        if (damaged != null
                && damaged.machine().isAlive()
                && damaged.isRegistered(state)
                && cluster.faultOfPartitions().isEmpty()) {
            damaged = null;
        }
        List<Object> found = new ArrayList<>(List.of(
                partition,
                state.loads().find(GPID.appId()).map(load -> load.phase().isPublished())));
        for (SimulatedNode node : cluster.nodes()) {
            Replica replica = node.find(GPID);
            found.add(
                    replica == null
                            ? "none"
                            : replica.view().serving()
                                    ? "serving"
                                    : replica.view().role());
        }
        return found;
    }

    private void inject(Kind kind, SimulatedNode node) {
        List<HostPort> self = List.of(node.address());
        List<HostPort> peers = cluster.nodes().stream()
                .filter(other -> other != node)
                .map(SimulatedNode::address)
                .toList();
        List<HostPort> metas = cluster.metaAddresses();
        String name = kind + " at " + node;
        world.logEvent(name);
        world.count("attack: " + kind);
        Runnable repair = switch (kind) {
            case ONE_LINK -> block(self, List.of(anyOf(peers)));
            case ALL_PEERS -> block(self, peers);
            case FROM_PEERS -> block(peers, self);
            case LATE_DIRECTIVES -> block(metas, self);
            case LATE_REPORTS -> block(self, metas);
            case ISOLATION ->
                block(self, Stream.concat(peers.stream(), metas.stream()).toList());
            case PAUSE -> {
                SimulatedProcess process = Objects.requireNonNull(node.machine().process());
                process.pause();
                yield process::resume;
            }
            case CRASH -> crash(node, logFsync);
            case CRASH_IN_BROADCAST -> {
                active.add(new Fault("the lost broadcast", endOfFault(), block(self, List.of(anyOf(peers)))));
                for (int writes = chance.between(1, 6); writes > 0; writes--) {
                    visit();
                }
                follow(chance.between(5, 20), () -> false);
                yield crash(node, logFsync);
            }
            case CRASH_OF_ALL -> {
                peers.forEach(peer -> active.add(new Fault(
                        kind + " at " + cluster.node(peer), endOfFault(), crash(cluster.node(peer), logFsync))));
                yield crash(node, logFsync || mayDamage(node));
            }
            case LOST_LOG_TAIL -> crash(node, logFsync || mayDamage(node));
            case HUNG_DISK -> {
                node.machine().speed().hang(false);
                yield node.machine().speed()::recover;
            }
            case NEW_META_LEADER -> {
                cluster.journals().depose();
                yield () -> {};
            }
            case HANDOVER -> {
                partition.secondaries().stream().findFirst().ifPresent(this::handOver);
                yield () -> {};
            }
            case REORDERING -> {
                cluster.network().setConditions(new Weather(1, 60, 0.1, 0.1));
                yield () -> cluster.network().setConditions(USUAL);
            }
        };
        active.add(new Fault(name, endOfFault(), repair));
    }

    /** Before the prepare timeout, around the lease, or not before the other faults. */
    private long endOfFault() {
        return world.nowMs() + chance.between(50, anyOf(List.of(500, 2_500, 12_000, 12_000)));
    }

    private void repair(Predicate<Fault> isDue) {
        for (Fault fault : List.copyOf(active)) {
            if (isDue.test(fault)) {
                active.remove(fault);
                world.logEvent("end of " + fault.name());
                fault.repair().run();
            }
        }
    }

    /** Sluice promises to survive damage to one replica of a complete partition. */
    private boolean mayDamage(SimulatedNode node) {
        if (damaged != null
                || partition.waitsForElection()
                || partition.configuration().members().size() < Cluster.REPLICAS) {
            return false;
        }
        damaged = node;
        return true;
    }

    private Runnable crash(SimulatedNode node, boolean losesPower) {
        if (losesPower) {
            world.logEvent(node + " loses power");
            node.losePower();
        } else {
            node.kill();
        }
        return () -> cluster.restartAfter(node, 0);
    }

    private Runnable block(List<HostPort> senders, List<HostPort> receivers) {
        senders.forEach(from -> receivers.forEach(to -> cluster.network().block(from, to)));
        return () -> senders.forEach(
                from -> receivers.forEach(to -> cluster.network().unblock(from, to)));
    }

    private void handOver(HostPort successor) {
        administrator.ask(
                AdminRpcs.PROPOSE_BALANCER,
                Operator.proposal(
                        GPID,
                        Map.of(
                                ConfigType.CT_DOWNGRADE_TO_SECONDARY,
                                primary().address(),
                                ConfigType.CT_UPGRADE_TO_PRIMARY,
                                successor)),
                reply -> reply.getErr(),
                heard -> world.count("handovers requested, " + heard));
    }

    private SimulatedNode primary() {
        return cluster.node(Objects.requireNonNull(partition.primary()));
    }

    private <T> T anyOf(List<T> choices) {
        return choices.get(chance.nextInt(choices.size()));
    }
}
