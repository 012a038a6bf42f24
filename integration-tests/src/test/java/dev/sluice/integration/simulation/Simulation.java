package dev.sluice.integration.simulation;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.load.KeepWrites;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.meta.state.Configuration;
import dev.sluice.meta.state.Partition;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** One seeded run with clients and faults. At the end all faults are repaired, and the cluster must be healthy and consistent. */
final class Simulation {
    static final String APP = "orders";
    static final int PARTITIONS = 2;
    private static final Map<String, String> BEHIND_ENVS = Map.of("rocksdb.allow_ingest_behind", "true");
    private static final long READY_MS_MAX = 10_000;
    private static final long HEAL_MS_MAX = 90_000;

    /** A server with a bad link stays out for 30 s, and twice as long after each relapse. */
    private static final long EVICTED_MS_MAX = 180_000;

    private static final long CALM_MS = 300;
    private static final int REST_MS_MAX = 230;
    /** A shorter pause for runs in which only client histories can detect a bug. */
    private static final int BUSY_REST_MS_MAX = 100;

    private static final long AFTERWARDS_MS = 5_000;
    private static final long FULL_MS = 4_000;
    /** The time for the whole cluster to learn that a disk is nearly full. */
    private static final long HEARD_MS_MAX = 1_500;
    /** The time allowed for recovery after disk space is freed. */
    private static final long ROOM_MS_MAX = 10_000;

    private final Cluster cluster;
    private final Administrator administrator;
    private final Workload workload;
    private final Faults faults;
    private final LoadWorkload loads;
    private final LoadWorkload.Modes modes;
    private final CompactionWorkload compactions;
    private final CheckpointWorkload saves;
    private final EpochWorkload epochs;
    private final EpochKeeper epochKeeper;
    private final PlacementWorkload placement;
    private final TuningWorkload tuning;
    private final boolean drains;
    private final boolean logFsync;

    Simulation(long seed) {
        this(seed, BugInjection.NONE);
    }

    Simulation(long seed, BugInjection sabotage) {
        logFsync = ForkableRandom.of(seed).fork("options").oneIn(3);
        // The seeds that reveal an injected bug were chosen without racks and drains.
        boolean isIntact = sabotage.equals(BugInjection.NONE);
        drains = isIntact && ForkableRandom.of(seed).fork("has drains").oneIn(4);
        cluster = new Cluster(
                seed,
                logFsync,
                sabotage,
                isIntact && ForkableRandom.of(seed).fork("has racks").oneIn(3));
        administrator = new Administrator(cluster);
        tuning = new TuningWorkload(cluster);
        placement = new PlacementWorkload(cluster, administrator);
        workload = new Workload(cluster, APP);
        faults = new Faults(cluster, workload.address(), logFsync);
        modes = switch (ForkableRandom.of(seed).fork("modes").nextInt(8)) {
            case 0, 1 -> LoadWorkload.Modes.REPLACE_AND_ROLL_BACK;
            case 2 -> LoadWorkload.Modes.MERGE_AND_BEHIND;
            default -> LoadWorkload.Modes.MERGE;
        };
        // The seeds that reveal an injected bug were chosen with plain sets.
        ForkableRandom kinds = ForkableRandom.of(seed).fork("set kinds");
        loads = new LoadWorkload(
                cluster, administrator, modes, sabotage.equals(BugInjection.NONE) && kinds.oneIn(3) ? kinds : null);
        compactions = new CompactionWorkload(cluster, administrator);
        saves = new CheckpointWorkload(cluster, administrator);
        epochs = new EpochWorkload(cluster, administrator);
        epochKeeper = new EpochKeeper(cluster, administrator);
    }

    Cluster cluster() {
        return cluster;
    }

    /** Runs the simulation and returns its event counts. Throws if a check fails. */
    Map<String, Long> run(long faultyMs) {
        begin();
        if (drains) {
            placement.start();
            tuning.start();
        }
        faults.start();
        faults.fillDisks();
        faults.loseDisk();
        faults.stallDisk();
        faults.stallReads();
        faults.hangStore();
        faults.raiseFirewall();
        faults.degradeLinks();
        faults.breakCheckpoints();
        faults.replaceMetaServers();
        faults.stopGracefully();
        faults.misadjustClock();
        faults.damageStorage();
        faults.changeAddresses();
        faults.cloneDisk();
        faults.loseQuorum();
        cluster.world().runUntil(cluster.world().nowMs() + faultyMs);
        faults.heal();
        cluster.world().runUntil(cluster.world().nowMs() + CALM_MS);
        return end(HEAL_MS_MAX);
    }

    /** Runs a {@link PartitionAttack} on an app of one partition. Clients then read what has survived. */
    Map<String, Long> attackOnePartition(long faultyMs) {
        ForkableRandom shape = cluster.random().fork("shape");
        cluster.reshape(
                shape.oneIn(3) ? Cluster.NODES : Cluster.REPLICAS,
                Map.of("replication.mutation_2pc_min_replica_count", shape.oneIn(4) ? "3" : "2"));
        administrator.createApp(APP, 1, envs());
        awaitHealthy(READY_MS_MAX);
        World world = cluster.world();
        workload.start(REST_MS_MAX);
        if (modes != LoadWorkload.Modes.MERGE || shape.oneIn(4)) {
            loads.start();
        }
        world.runUntil(world.nowMs() + 3 * CALM_MS);
        new PartitionAttack(cluster, administrator, workload, logFsync).run(faultyMs);
        workload.stop();
        loads.stop();
        awaitQuiet();
        awaitHealthy(EVICTED_MS_MAX);
        workload.startReading();
        world.runUntil(world.nowMs() + CALM_MS);
        return end(HEAL_MS_MAX);
    }

    /** Runs drains, with a meta failover as the only fault. Throws if a partition ever falls below its replica count. */
    Map<String, Long> runWithDrains() {
        begin();
        cluster.requireReplicaCounts();
        placement.start();
        tuning.start();
        ForkableRandom moments = cluster.random().fork("failovers");
        cluster.world().runUntil(cluster.world().nowMs() + moments.between(2_100, 3_000));
        cluster.journals().depose();
        cluster.world().runUntil(cluster.world().nowMs() + FULL_MS);
        return end(HEAL_MS_MAX);
    }

    /** Runs with one fault: the meta leader and a primary are cut off together, and the other servers replace both. */
    void runWithDeposedLeader() {
        runScript(true, () -> {
            World world = cluster.world();
            world.runUntil(world.nowMs() + cluster.random().fork("moment").between(100, 3_000));
            PrimaryIsolation.begin(cluster, true);
            world.runUntil(world.nowMs() + PrimaryIsolation.APART_MS + PrimaryIsolation.TOGETHER_MS);
        });
    }

    /** Runs the script while clients write and loads run, and then the final checks. The script must end its faults. */
    void runScript(boolean withLoads, Runnable script) {
        if (withLoads) {
            begin();
        } else {
            administrator.createApp(APP, PARTITIONS, Map.of());
            awaitHealthy(READY_MS_MAX);
        }
        script.run();
        end(HEAL_MS_MAX);
    }

    /** Runs with one fault: all disks become full at a random moment. Throws if reads are ever unavailable. */
    Map<String, Long> runOnFullDisks() {
        return runOn(Machine::fillDisk, () -> cluster.requireServed(APP));
    }

    /** Runs with one fault: all disks are read-only for a while. */
    Map<String, Long> runOnReadOnlyDisks() {
        return runOn(Machine::forbidWrites, () -> {});
    }

    /** @param look a check that runs periodically while the disk fault lasts */
    private Map<String, Long> runOn(Consumer<Machine> disks, Runnable look) {
        begin();
        cluster.world()
                .runUntil(cluster.world().nowMs()
                        + cluster.random().fork("moment").between(100, 3_000));
        cluster.world().logEvent("the disks take no writes");
        cluster.nodes().forEach(node -> disks.accept(node.machine()));
        long roomAtMs = cluster.world().nowMs() + FULL_MS;
        while (cluster.world().nowMs() < roomAtMs) {
            cluster.world().runUntil(cluster.world().nowMs() + 50);
            look.run();
        }
        cluster.world().logEvent("the disks take writes again");
        cluster.nodes().forEach(node -> node.machine().repairDisk());
        return end(ROOM_MS_MAX);
    }

    /**
     * Runs with one fault: one node's disk is nearly full. Throws if a partition loses a member as a result, or if a partition with a
     * replica on that node keeps accepting writes.
     */
    Map<String, Long> runOnANearlyFullDisk() {
        administrator.createApp(APP, PARTITIONS, Map.of());
        awaitHealthy(READY_MS_MAX);
        workload.start(REST_MS_MAX);
        cluster.world().runUntil(cluster.world().nowMs() + CALM_MS);
        SimulatedNode full = cluster.nodes().stream()
                .filter(node -> writtenWith(node).size() == PARTITIONS)
                .findFirst()
                .orElseThrow();
        full.machine().nearlyFillDisk(SimulatedNode.AVAILABLE_PERCENT_MIN);
        long heardAtMs = cluster.world().nowMs() + HEARD_MS_MAX;
        cluster.world().runUntil(heardAtMs - 100);
        // A primary hears of a secondary's disk in the answer to a write.
        workload.putEveryText();
        cluster.world().runUntil(heardAtMs);
        Map<Configuration, Long> before = writtenWith(full);
        cluster.world().runUntil(cluster.world().nowMs() + FULL_MS);
        if (before.size() != PARTITIONS || !writtenWith(full).equals(before)) {
            cluster.world().failed(new AssertionError(before + " became " + writtenWith(full)));
        }
        full.machine().repairDisk();
        return end(ROOM_MS_MAX);
    }

    /** Returns the number of writes of each partition that the node is a member of. */
    private Map<Configuration, Long> writtenWith(SimulatedNode node) {
        return cluster.state().partitions().stream()
                .map(Partition::configuration)
                .filter(configuration -> configuration.hasMember(node.address()))
                .collect(Collectors.toMap(each -> each, each -> cluster.ledger().countWrites(each.gpid())));
    }

    private Map<String, String> envs() {
        Map<String, String> envs = new TreeMap<>();
        if (modes == LoadWorkload.Modes.MERGE_AND_BEHIND) {
            envs.putAll(BEHIND_ENVS);
        }
        if (cluster.random().fork("epochs of the app").oneIn(2)) {
            envs.putAll(EpochWorkload.ENVS);
        }
        if (cluster.random().fork("write history").oneIn(3)) {
            envs.put(KeepWrites.ENV, "2");
        }
        return envs;
    }

    private void begin() {
        administrator.createApp(APP, PARTITIONS, envs());
        awaitHealthy(READY_MS_MAX);
        workload.start(REST_MS_MAX);
        loads.start();
        compactions.start();
        saves.start();
        epochs.start();
        epochKeeper.start();
    }

    /** Stops all activity, waits up to {@code wholeMsMax} for a healthy cluster, and runs the final checks. */
    private Map<String, Long> end(long wholeMsMax) {
        workload.stop();
        loads.stop();
        compactions.stop();
        saves.stop();
        epochs.stop();
        epochKeeper.stop();
        tuning.stop();
        placement.stop();
        awaitHealthy(wholeMsMax);
        awaitEndOfCheckpoints(wholeMsMax);
        awaitQuiet();
        // A request that was still in flight at the first check may have started a load.
        awaitHealthy(wholeMsMax);
        epochKeeper.requireCorrect();
        cluster.requireEngines();
        cluster.metas().forEach(cluster.images()::require);
        loads.requireAllOrNothing();
        cluster.nodes().forEach(SimulatedNode::requireNoAbandonedGeneration);
        try {
            saves.requireCorrect();
        } catch (SourceException | BlockStoreException e) {
            throw new AssertionError("a checkpoint that looks whole cannot be read", e);
        }
        cluster.publishes().addTo(workload.history());
        workload.history().requireLinearizable();
        cluster.world().count("histories judged, " + modes);
        cluster.network().counts().forEach((what, howOften) -> cluster.world().count("message " + what, howOften));
        cluster.world().count("elections", cluster.journals().elections());
        cluster.world()
                .count("images sent to members behind", cluster.journals().imagesSent());
        return cluster.world().counts();
    }

    /** Runs without internal checks, and returns the linearizability violation in the client histories, if any. */
    Optional<String> findUnexplained(long faultyMs) {
        cluster.disableInternalChecks();
        try {
            administrator.createApp(APP, PARTITIONS, Map.of());
            awaitHealthy(READY_MS_MAX);
            cluster.bugInjection().onReady(cluster);
            workload.start(BUSY_REST_MS_MAX);
            faults.start();
            cluster.world().runUntil(cluster.world().nowMs() + faultyMs);
            faults.heal();
            cluster.world().runUntil(cluster.world().nowMs() + AFTERWARDS_MS);
            workload.stop();
            cluster.world().runUntil(cluster.world().nowMs() + Workload.PATIENCE_MS);
        } catch (AssertionError e) {
            throw new AssertionError("a cluster that is only watched from outside cannot fail otherwise", e);
        }
        try {
            workload.history().requireNothingUnexplained();
            return Optional.empty();
        } catch (AssertionError e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Waits for outstanding client operations and a short settling time, because they may still take effect. */
    private void awaitQuiet() {
        long endMs = cluster.world().nowMs() + Workload.PATIENCE_MS;
        while (!workload.isQuiet() && cluster.world().nowMs() < endMs) {
            cluster.world().runUntil(cluster.world().nowMs() + 100);
        }
        cluster.world().runUntil(cluster.world().nowMs() + CALM_MS);
    }

    private void awaitEndOfCheckpoints(long msMax) {
        long endMs = cluster.world().nowMs() + msMax;
        while (!saves.unfinished().isEmpty()) {
            if (cluster.world().nowMs() >= endMs) {
                throw new AssertionError("after " + msMax + " ms " + saves.unfinished());
            }
            cluster.world().runUntil(cluster.world().nowMs() + 100);
        }
    }

    private void awaitHealthy(long msMax) {
        long endMs = cluster.world().nowMs() + msMax;
        String fault = findFault();
        while (!fault.isEmpty()) {
            if (cluster.world().nowMs() >= endMs) {
                cluster.world().failed(new AssertionError("not whole after " + msMax + " ms: " + fault));
            }
            cluster.world().runUntil(cluster.world().nowMs() + 100);
            fault = findFault();
        }
    }

    private String findFault() {
        String fault = cluster.faults();
        return fault.isEmpty() ? PlacementWorkload.findMisplaced(cluster) + tuning.findFault() : fault;
    }
}
