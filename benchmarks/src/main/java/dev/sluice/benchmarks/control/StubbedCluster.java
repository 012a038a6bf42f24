package dev.sluice.benchmarks.control;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.command.RemoteCommands;
import dev.sluice.common.command.ServerInfo;
import dev.sluice.common.config.Config;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcHandlers;
import dev.sluice.common.rpc.testing.SimulatedNetwork;
import dev.sluice.common.time.EventLoop;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.meta.MetaOptions;
import dev.sluice.meta.MetaWiring;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.journal.testing.InMemoryJournal;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.WireErrorCode;
import dev.sluice.wire.admin.CreateAppOptions;
import dev.sluice.wire.admin.CreateAppRequest;
import dev.sluice.wire.bulkload.StartBulkLoadRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.thrift.TBase;

/** A real single-member meta group with any number of simulated nodes, run on one thread in virtual time. */
final class StubbedCluster implements StateListener {
    static final HostPort META = new HostPort("10.0.0.1", 34601);

    private static final HostPort ADMINISTRATOR = new HostPort("10.0.0.9", 1);
    private static final String APP = "app";
    private static final String STORE = "imaginary";
    private static final int REPLICAS = 3;
    private static final int TIMEOUT_MS = 60_000;
    private static final long STEP_MS = 100;
    private static final long PATIENCE_MS = 3_600_000;
    private static final Map<String, String> OPTIONS = Map.of(
            "meta_server.max_allowed_partition_count", "131072",
            "meta_server.meta_function_level_on_start", "steady",
            "meta_server.bulk_load_verify", "checksum");

    private final VirtualTime time = new VirtualTime();
    private final TimedEventLoop busy = new TimedEventLoop(time);
    private final SimulatedNetwork network;
    private final RpcClient administrator;
    private final CountedJournal journal;
    private final MetaLeader leader;
    private final Map<HostPort, StubReplicaServer> nodes = new LinkedHashMap<>();
    private final Map<Gpid, StubReplicaGroup> groups = new HashMap<>();
    private long records;

    /**
     * The leader's cumulative work counters.
     *
     * @param busyNanos CPU time spent in the leader's tasks
     * @param atMs virtual time
     */
    record Work(long busyNanos, long entries, long records, long journalBytes, long atMs) {
        Work since(Work before) {
            return new Work(
                    busyNanos - before.busyNanos,
                    entries - before.entries,
                    records - before.records,
                    journalBytes - before.journalBytes,
                    atMs - before.atMs);
        }
    }

    /** Creates the cluster with one app, and waits until all its partitions are healthy. */
    StubbedCluster(int nodeCount, int partitions, int filesPerPartition) throws IOException {
        network = new SimulatedNetwork(
                time,
                new Random(1),
                Set.of(),
                (done, msMax) -> {
                    throw new IllegalStateException("the stubbed cluster does not support blocking");
                },
                failure -> {
                    throw new IllegalStateException("a handler failed", failure);
                });
        InMemoryJournal inMemory = InMemoryJournal.empty(busy);
        inMemory.setLeader(META);
        journal = new CountedJournal(inMemory);
        leader = new MetaLeader(busy, journal, fatal -> {
            throw new IllegalStateException("fatal error in the meta leader", fatal);
        });
        RpcHandlers handlers = new RpcHandlers();
        FileSetLocation set = new FileSetLocation("root", "cluster", APP);
        MetaWiring.wire(
                Config.of(MetaOptions.schema(), OPTIONS),
                new MetaWiring.World(
                        META,
                        () -> List.of(META),
                        Map::of,
                        busy,
                        leader,
                        new BlockStores(List.of())
                                .with(STORE, new StubBlockStore(set, 1, partitions, filesPerPartition)),
                        (store, owner) -> busy,
                        network.client(META, busy, null),
                        new RemoteCommands(ServerInfo.startedAt(0)),
                        busy,
                        new ImageStore(new CrashableFileSystem(), Path.of("images")),
                        busy,
                        busy,
                        () -> 0),
                handlers);
        leader.addListener(this);
        network.bind(META, handlers, busy);
        administrator = network.client(ADMINISTRATOR, time::execute, null);
        leader.start();
        inMemory.lead();
        for (int i = 0; i < nodeCount; i++) {
            HostPort address = new HostPort("10.0." + (1 + i / 250) + "." + (1 + i % 250), 34801);
            StubReplicaServer node = new StubReplicaServer(this, address, network.client(address, time::execute, null));
            nodes.put(address, node);
            node.start();
        }
        await("the nodes are registered", () -> nodes.values().stream().allMatch(StubReplicaServer::isRegistered));
        callLeader(
                AdminRpcs.CREATE_APP,
                new CreateAppRequest()
                        .setAppName(APP)
                        .setOptions(new CreateAppOptions()
                                .setPartitionCount(partitions)
                                .setReplicaCount(REPLICAS)
                                .setAppType("pegasus")
                                .setIsStateful(true)),
                reply -> reply.getErr());
        await("every partition has its members", () -> isHealthy(partitions));
    }

    private boolean isHealthy(int partitions) {
        return leader.state().partitions().size() == partitions
                && leader.state().partitions().stream()
                        .allMatch(
                                partition -> partition.configuration().members().size() == REPLICAS);
    }

    /** Runs a load through the end of its cleanup. Calls {@code halfWay} once the load is published. */
    void load(Runnable halfWay) {
        callLeader(
                AdminRpcs.START_BULK_LOAD,
                new StartBulkLoadRequest()
                        .setAppName(APP)
                        .setClusterName("cluster")
                        .setFileProviderType(STORE)
                        .setRemoteRootPath("root"),
                reply -> reply.getErr());
        await(
                "the load has published, or failed",
                () -> leader.state()
                        .loads()
                        .find(1)
                        .filter(load ->
                                load.phase().isPublished() || !load.phase().isLoading())
                        .isPresent());
        halfWay.run();
        await(
                "the load has ended",
                () -> leader.state()
                        .loads()
                        .find(1)
                        .filter(load -> !load.phase().isLoading())
                        .isPresent());
        AppLoad ended = leader.state().loads().find(1).orElseThrow();
        if (!ended.phase().isPublished()) {
            throw new IllegalStateException("the load ended as " + ended.phase());
        }
    }

    Work work() {
        return new Work(busy.nanos(), journal.entries(), records, journal.bytes(), time.nowMs());
    }

    /** Advances virtual time. */
    void idle(long ms) {
        time.advance(ms);
    }

    EventLoop time() {
        return time;
    }

    StubReplicaServer node(HostPort address) {
        StubReplicaServer node = nodes.get(address);
        if (node == null) {
            throw new IllegalStateException("unknown node " + address);
        }
        return node;
    }

    StubReplicaGroup group(Gpid gpid) {
        return groups.computeIfAbsent(gpid, unknown -> new StubReplicaGroup(this));
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> committed) {
        records += committed.size();
    }

    private <Q extends TBase<?, ?>, R extends TBase<?, ?>> void callLeader(
            Rpc<Q, R> rpc, Q request, Function<R, WireErrorCode> errorOf) {
        StringBuilder answer = new StringBuilder();
        var _ = administrator
                .call(META, rpc, RequestHeader.toServer(TIMEOUT_MS), request)
                .whenComplete((reply, failure) -> answer.append(
                        reply == null
                                ? String.valueOf(failure)
                                : errorOf.apply(reply).name()));
        await(rpc + " is answered", () -> !answer.isEmpty());
        if (!answer.toString().equals("ERR_OK")) {
            throw new IllegalStateException(rpc + ": " + answer);
        }
    }

    private void await(String what, BooleanSupplier condition) {
        long endMs = time.nowMs() + PATIENCE_MS;
        while (!condition.getAsBoolean()) {
            if (time.nowMs() > endMs) {
                throw new IllegalStateException("timed out after " + PATIENCE_MS / 1000 + " s waiting until " + what);
            }
            time.advance(STEP_MS);
        }
    }
}
