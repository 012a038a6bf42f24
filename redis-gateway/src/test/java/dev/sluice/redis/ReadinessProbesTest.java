package dev.sluice.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.net.GatewayReports;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.rpc.RpcStream;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.QueryMetaLeaderRequest;
import dev.sluice.wire.admin.QueryMetaLeaderResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.thrift.TBase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several gateways in virtual time. Machine n runs gateway n and replica server n, and machine 0 also the meta leader. */
final class ReadinessProbesTest {
    private static final int SERVERS = 3;
    private static final Fault NONE = (gateway, server, isLarge) -> false;

    private final VirtualTime time = new VirtualTime();
    private final Random random = new Random(1);
    private final List<ReadinessProbes> gateways = new ArrayList<>();
    private final int[] primaries = {2, 2, 2};
    private GatewayReports reports = new GatewayReports();
    private Fault fault = NONE;
    private int queueMs;
    private boolean hasLeader = true;
    private boolean isLeaderOld;
    private int probes;

    private interface Fault {
        boolean blocks(int gateway, int server, boolean isLarge);
    }

    @ParameterizedTest
    @CsvSource({"3, 2000, 11000", "3, 1000, 4000", "3, 4000, 19000", "9, 2000, 11000"})
    void aPausingServerLeavesAllReady(int count, int pauseMs, int periodMs) {
        start(count);
        fault = (gateway, server, isLarge) -> server == 2 && time.nowMs() % periodMs < pauseMs;
        assertThat(unreadyWithin(120)).isEmpty();

        // Neither a new gateway nor a new leader knows of the pauses.
        addGateway();
        reports = new GatewayReports();
        assertThat(unreadyWithin(5)).isSubsetOf(count);
        assertAllStayReadyThroughRepair();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMachineThatReturnsWithAPrimaryLeavesTheOthersReady(boolean isOld) {
        isLeaderOld = isOld;
        start(2);
        fault = (gateway, server, isLarge) -> server == 2;
        assertThat(unreadyWithin(5)).isEmpty();
        primaries[2] = 0;
        assertThat(unreadyWithin(60)).isEmpty();
        primaries[2] = 1;
        assertThat(unreadyWithin(3)).isEmpty();
        fault = NONE;
        assertThat(unreadyWithin(60)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 300, 500})
    void congestionOfAllLinksLeavesAllReady(int oneWayMs) {
        start(3);
        queueMs = oneWayMs;
        assertAllStayReadyThroughRepair();
    }

    @Test
    void aServerThatOnlyTheLeaderReachesLeavesAllReady() {
        start(3);
        fault = (gateway, server, isLarge) -> server == 2;
        assertThat(unreadyWithin(60)).isEmpty();
        long reconnectedMs = time.nowMs() + 4_000;
        fault = (gateway, server, isLarge) -> server == 2 && gateway > 0 && time.nowMs() < reconnectedMs;
        assertThat(unreadyWithin(60)).isEmpty();
    }

    @Test
    void theLossOfOnlyTheMetaQuorumLeavesAllReady() {
        start(3);
        hasLeader = false;
        assertAllStayReadyThroughRepair();
    }

    @Test
    void aShortSharedOutageDoesNotDelayTheDetectionOfAWrongMtu() {
        start(3);
        fault = (gateway, server, isLarge) -> true;
        unreadyWithin(4);
        fault = NONE;
        assertThat(unreadyWithin(3)).isEmpty();
        fault = (gateway, server, isLarge) -> gateway == 1 && isLarge;
        assertThat(unreadyWithin(6)).containsExactly(1);
    }

    @Test
    void aLastingSharedFaultDoesNotHideAWrongMtu() {
        start(3);
        fault = (gateway, server, isLarge) -> time.nowMs() % 10_000 < 4_000;
        assertThat(unreadyWithin(60)).isEmpty();

        Fault shared = fault;
        fault = (gateway, server, isLarge) -> (gateway == 1 && isLarge) || shared.blocks(gateway, server, isLarge);

        assertThat(unreadyWithin(30)).containsExactly(1);
    }

    @Test
    void aGatewayThatIsCutOffDuringASharedFaultIsUnready() {
        start(3);
        queueMs = 500;
        unreadyWithin(60);
        fault = (gateway, server, isLarge) -> gateway == 1 && server != 1;
        assertThat(unreadyWithin(9)).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"cut, 6", "mtu, 6", "flap, 13", "loss, 13"})
    void aBadMachineMakesOnlyItsGatewayUnreadyEvenIfItKeepsPrimaries(String kind, int seconds) {
        start(3);
        fault = (gateway, server, isLarge) -> (gateway == 2) != (server == 2)
                && switch (kind) {
                    case "mtu" -> isLarge;
                    case "flap" -> time.nowMs() / 3_500 % 2 == 0;
                    case "loss" -> random.nextInt(100) < (isLarge ? 90 : 50);
                    default -> true;
                };
        assertThat(unreadyWithin(seconds)).as("at first").containsExactly(2);
        for (int second = 0; second < 120; second++) {
            assertThat(unreadyWithin(1)).containsExactly(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 9", "true, 26"})
    void oneBadLinkMakesItsGatewayUnready(boolean passesSmall, int seconds) {
        start(3);
        fault = (gateway, server, isLarge) -> gateway == 1 && server == 2 && (isLarge || !passesSmall);
        assertThat(unreadyWithin(seconds)).containsExactly(1);
    }

    @Test
    void aThousandGatewaysSendEachServerFiveHundredProbesASecond() {
        IntStream.range(0, 1_000).forEach(i -> addGateway());
        unreadyWithin(4);
        probes = 0;
        assertThat(unreadyWithin(2)).isEmpty();
        assertThat(probes / 2 / SERVERS).isEqualTo(500);

        fault = (gateway, server, isLarge) -> gateway == 7 && isLarge;
        assertThat(unreadyWithin(7)).containsExactly(7);
    }

    @Test
    void aGatewayThatNobodyChecksProbesEveryTenSeconds() {
        start(1);
        time.advance(60_000);
        probes = 0;
        time.advance(100_000);
        assertThat(probes / SERVERS).isEqualTo(10);
        assertThat(unreadyWithin(10)).isEmpty();
    }

    @Test
    void probesDoNotPileUpBeforeAPausedServer() {
        start(1);
        fault = (gateway, server, isLarge) -> true;
        probes = 0;
        unreadyWithin(9);
        assertThat(probes / SERVERS).isEqualTo(2);
    }

    private void assertAllStayReadyThroughRepair() {
        assertThat(unreadyWithin(120)).as("during the fault").isEmpty();
        fault = NONE;
        queueMs = 0;
        hasLeader = true;
        assertThat(unreadyWithin(60)).as("after the fault").isEmpty();
    }

    private void start(int count) {
        for (int i = 0; i < count; i++) {
            addGateway();
        }
        unreadyWithin(2);
        assertThat(unreadyWithin(18)).isEmpty();
    }

    private void addGateway() {
        int index = gateways.size();
        ReadinessProbes gateway =
                new ReadinessProbes(time, request -> askLeader(index, request), () -> new Transport(index));
        gateways.add(gateway);
        time.schedule(random.nextInt(1_000), gateway::start);
    }

    /** Checks all gateways like a load balancer, and returns those that failed any check. */
    private Set<Integer> unreadyWithin(int seconds) {
        Set<Integer> unready = new TreeSet<>();
        for (long ms = 0; ms < 1_000L * seconds; ms += ServerLink.TICK_MS) {
            time.advance(ServerLink.TICK_MS);
            IntStream.range(0, gateways.size())
                    .filter(i -> gateways.get(i).findProblem().isPresent())
                    .forEach(unready::add);
        }
        return unready;
    }

    private CompletableFuture<ClusterInfoResponse> askLeader(int gateway, ClusterInfoRequest request) {
        return send(gateway, 0, false, () -> {
            ClusterInfoResponse info = new ClusterInfoResponse(
                    Wire.error(hasLeader ? ErrorCode.ERR_OK : ErrorCode.ERR_FORWARD_TO_OTHERS),
                    List.of("primary_meta_server"),
                    List.of("leader"));
            for (int server = 0; server < SERVERS; server++) {
                info.putToPrimaryCounts("127.0.0.1:" + (server + 1), primaries[server]);
            }
            return isLeaderOld ? info : reports.exchange(request, info, time.nowMs());
        });
    }

    private <R> CompletableFuture<R> send(int gateway, int server, boolean isLarge, Supplier<R> handler) {
        CompletableFuture<R> reply = new CompletableFuture<>();
        int oneWayMs = gateway == server ? 0 : queueMs / 2 + random.nextInt(queueMs + 1);
        long deadlineMs = time.nowMs() + 10_000;
        time.schedule(oneWayMs, new Runnable() {
            @Override
            public void run() {
                if (!fault.blocks(gateway, server, isLarge)) {
                    R answer = handler.get();
                    time.schedule(oneWayMs, () -> reply.complete(answer));
                } else if (time.nowMs() < deadlineMs) {
                    time.schedule(100, this);
                } else {
                    reply.completeExceptionally(new RpcException(ErrorCode.ERR_TIMEOUT, "no reply"));
                }
            }
        });
        return reply;
    }

    private final class Transport implements RpcClient {
        private final int gateway;

        Transport(int gateway) {
            this.gateway = gateway;
        }

        @Override
        @SuppressWarnings("unchecked") // all probes have the same type
        public <Q extends TBase<?, ?>, R extends TBase<?, ?>> CompletableFuture<R> call(
                HostPort target, Rpc<Q, R> rpc, RequestHeader header, Q request) {
            probes++;
            boolean isLarge = !((QueryMetaLeaderRequest) request).getPadding().isEmpty();
            return send(gateway, target.port() - 1, isLarge, () ->
                    (R) new QueryMetaLeaderResponse().setLeader(Wire.addressOrNone(hasLeader ? target : null)));
        }

        @Override
        public <Q extends TBase<?, ?>, R extends TBase<?, ?>> RpcStream<Q> openStream(
                HostPort target, Rpc<Q, R> rpc, RpcStream.Listener<R> listener) {
            throw new UnsupportedOperationException("probes use no streams");
        }

        @Override
        public void close() {}
    }
}
