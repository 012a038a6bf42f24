package dev.sluice.integration.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.Wire;
import dev.sluice.meta.state.Partition;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.WireErrorCode;
import dev.sluice.wire.admin.ConfigType;
import dev.sluice.wire.admin.DddDiagnoseRequest;
import dev.sluice.wire.admin.DropAppOptions;
import dev.sluice.wire.admin.DropAppRequest;
import dev.sluice.wire.admin.ProposalAction;
import dev.sluice.wire.admin.ProposeBalancerRequest;
import dev.sluice.wire.admin.RecallAppRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.thrift.TBase;

/** A simulated cluster with one app, for tests that script a scenario step by step. */
final class Scenario {
    static final int APP_ID = 1;
    static final String APP = "orders";

    private static final long PATIENCE_MS = 30_000;
    private static final Pattern ADVICE =
            Pattern.compile("'propose --gpid (\\S+) --type ASSIGN_PRIMARY --target \\S+ --node (\\S+)( --force)?'");

    final Cluster cluster;
    private final Administrator administrator;
    private final int partitions;

    Scenario(long seed) {
        this(seed, 4);
    }

    Scenario(long seed, int partitions) {
        this(seed, partitions, Map.of());
    }

    Scenario(long seed, int partitions, Map<String, String> envs) {
        this(new Cluster(seed, false, BugInjection.NONE), partitions, envs);
    }

    Scenario(Cluster cluster, int partitions, Map<String, String> envs) {
        this.partitions = partitions;
        this.cluster = cluster;
        administrator = new Administrator(cluster);
        administrator.createApp(APP, partitions, envs);
        awaitHealthy();
    }

    /** Writes the row into every partition, and returns as soon as it is acknowledged. */
    void put(String key, int expiry) {
        int[] acknowledged = {0};
        for (Partition partition : cluster.state().partitionsOf(APP_ID)) {
            RowChange row = new RowChange(key.getBytes(UTF_8), StoredValue.of(expiry, 0, key.getBytes(UTF_8)));
            replica(Objects.requireNonNull(partition.primary()), partition.gpid())
                    .write(List.of(row), (decree, error) -> acknowledged[0] += error.isOk() ? 1 : 0);
        }
        await("the writes", () -> acknowledged[0] == partitions);
    }

    /** Fails unless the app becomes healthy and every member has the row. */
    void requireEverywhere(String key) {
        awaitHealthy();
        assertThat(cluster.state().findApp(APP)).isPresent();
        for (Partition partition : cluster.state().partitionsOf(APP_ID)) {
            for (HostPort member : partition.configuration().members()) {
                assertThat(replica(member, partition.gpid()).rows().get(key.getBytes(UTF_8)))
                        .as("row '%s' of %s on %s", key, partition.gpid(), member)
                        .isNotNull();
            }
        }
    }

    void drop(long reserveSeconds) {
        DropAppRequest request =
                new DropAppRequest().setAppName(APP).setOptions(new DropAppOptions().setReserveSeconds(reserveSeconds));
        assertThat(ask(AdminRpcs.DROP_APP, request, reply -> reply.getErr())).isEqualTo("ERR_OK");
    }

    void recall() {
        recallAs("");
    }

    void recallAs(String name) {
        RecallAppRequest request = new RecallAppRequest().setAppId(APP_ID).setNewAppName(name);
        assertThat(ask(AdminRpcs.RECALL_APP, request, reply -> reply.getErr())).isEqualTo("ERR_OK");
    }

    /** Requests a recall, and returns the hint of the reply instead of retrying. */
    String tryRecall() {
        RecallAppRequest request = new RecallAppRequest().setAppId(APP_ID).setNewAppName("");
        String[] hint = {""};
        ask(heard -> administrator.ask(
                AdminRpcs.RECALL_APP,
                request,
                reply -> {
                    hint[0] = String.valueOf(reply.getHintMessage());
                    return reply.getErr();
                },
                error -> heard.accept("answered")));
        return hint[0];
    }

    /** The members of the partition that have the row. */
    List<HostPort> holders(Gpid gpid, String key) {
        return cluster.state().requirePartition(gpid).configuration().members().stream()
                .filter(member -> replica(member, gpid).rows().get(key.getBytes(UTF_8)) != null)
                .toList();
    }

    /** Assigns a primary to a waiting partition, as an operator who accepts data loss would. */
    void assignPrimary(Gpid gpid, SimulatedNode node) {
        assertThat(propose(gpid, node, false)).isEqualTo("ERR_OK");
    }

    /** Runs the {@code propose} commands that {@code ls -d} advises, and returns their number. */
    int followAdvice() {
        List<String> reasons = diagnose();
        for (String reason : reasons) {
            Matcher command = ADVICE.matcher(reason);
            assertThat(command.find()).as(reason).isTrue();
            assertThat(propose(
                            Gpid.parse(command.group(1)),
                            cluster.node(HostPort.parse(command.group(2))),
                            command.group(3) != null))
                    .as(reason)
                    .isEqualTo("ERR_OK");
        }
        return reasons.size();
    }

    String propose(Gpid gpid, SimulatedNode node, boolean force) {
        ProposeBalancerRequest request = new ProposeBalancerRequest()
                .setGpid(Wire.gpid(gpid))
                .setForce(force)
                .setActionList(List.of(new ProposalAction()
                        .setTarget(Wire.address(node.address()))
                        .setNode(Wire.address(node.address()))
                        .setType(ConfigType.CT_ASSIGN_PRIMARY)));
        return ask(AdminRpcs.PROPOSE_BALANCER, request, reply -> reply.getErr());
    }

    /** What ddd_diagnose says about each partition that it lists. */
    List<String> diagnose() {
        List<String> reasons = new ArrayList<>();
        assertThat(ask(AdminRpcs.DDD_DIAGNOSE, new DddDiagnoseRequest().setPid(Wire.gpid(new Gpid(-1, -1))), reply -> {
                    reply.getPartitions().forEach(partition -> reasons.add(partition.getReason()));
                    return reply.getErr();
                }))
                .isEqualTo("ERR_OK");
        return reasons;
    }

    /** Asks the meta leader, and returns the name of the error code. */
    <Q extends TBase<?, ?>, R extends TBase<?, ?>> String ask(
            Rpc<Q, R> rpc, Q request, Function<R, WireErrorCode> errorOf) {
        return ask(heard -> administrator.ask(rpc, request, errorOf, heard));
    }

    /** Retries a request on the errors on which a client would retry. */
    private String ask(Consumer<Consumer<String>> send) {
        List<String> repeated = List.of("no leader", "ERR_SERVICE_NOT_ACTIVE", "ERR_FORWARD_TO_OTHERS");
        String[] answer = {"no leader"};
        await("a final answer", () -> {
            if (repeated.contains(answer[0])) {
                answer[0] = "";
                // An operator repeats a command whose outcome the leader reports as unknown.
                send.accept(heard -> answer[0] = heard.contains("ERR_TIMEOUT: refused") ? "no leader" : heard);
            }
            return !answer[0].isEmpty() && !repeated.contains(answer[0]);
        });
        return answer[0];
    }

    /** Starts a replica server that is down, and waits until it is registered. */
    void start(SimulatedNode node) {
        node.start();
        await(node + " to register", () -> node.isRegistered(cluster.state()) && cluster.isConnectedToLeader(node));
    }

    SimulatedMeta leader() {
        await("a meta leader", () -> cluster.leader() != null);
        return Objects.requireNonNull(cluster.leader());
    }

    void awaitHealthy() {
        await("a healthy cluster", () -> cluster.faults().isEmpty());
    }

    void run(long ms) {
        // Time advances only from task to task, so schedule one at the end.
        cluster.world().time().schedule(ms, () -> {});
        cluster.world().runUntil(cluster.world().nowMs() + ms);
    }

    void await(String what, BooleanSupplier done) {
        long endMs = cluster.world().nowMs() + PATIENCE_MS;
        while (!done.getAsBoolean()) {
            if (cluster.world().nowMs() >= endMs) {
                cluster.world().failed(new AssertionError("waited in vain for " + what + ": " + cluster.faults()));
            }
            run(10);
        }
    }

    Replica replica(HostPort node, Gpid gpid) {
        return Objects.requireNonNull(cluster.node(node).find(gpid));
    }
}
