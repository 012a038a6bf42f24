package dev.sluice.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The gateway runs on the machine of server A. */
final class ReadinessRulesTest {
    private static final HostPort A = HostPort.parse("127.0.0.1:1");
    private static final HostPort B = HostPort.parse("127.0.0.1:2");
    private static final HostPort C = HostPort.parse("127.0.0.1:3");
    private static final Network GOOD = (atMs, isLarge) -> true;
    private static final Network CUT = (atMs, isLarge) -> false;

    private final ReadinessRules rules = new ReadinessRules();
    private final Map<HostPort, Integer> primaries = new HashMap<>(Map.of(A, 2, B, 2, C, 2));
    private String leader = "first";
    private long graceMs = 5_000;
    private long nowMs;

    interface Network {
        boolean passes(long atMs, boolean isLarge);
    }

    static Stream<Network> halfBroken() {
        Random random = new Random(1);
        return Stream.of(
                (atMs, isLarge) -> !isLarge,
                (atMs, isLarge) -> atMs / 3_500 % 2 == 1,
                (atMs, isLarge) -> random.nextInt(100) < (isLarge ? 35 : 60));
    }

    @BeforeEach
    void becomeReady() {
        assertThat(run(2, CUT, CUT)).containsOnly(false);
        assertThat(run(40, GOOD, GOOD)).endsWith(true);
    }

    @Test
    void anIsolatedGatewayIsUnreadyUntilItsRepair() {
        leader = "";
        assertThat(run(7, CUT, CUT)).endsWith(false);
        assertThat(run(60, CUT, CUT)).containsOnly(false);
        leader = "first";
        assertThat(run(20, GOOD, GOOD)).endsWith(true);
    }

    @ParameterizedTest
    @MethodSource("halfBroken")
    void aHalfBrokenMachineStaysUnready(Network bad) {
        run(20, bad, bad);
        assertThat(run(3_600, bad, bad)).containsOnly(false);
    }

    @Test
    void aHalfBrokenMachineStaysUnreadyWhenItsLeaderDropsAServer() {
        Network smallPackets = (atMs, isLarge) -> !isLarge;
        assertThat(run(6, smallPackets, smallPackets)).endsWith(false);

        primaries.remove(B);
        assertThat(run(30, smallPackets, smallPackets)).containsOnly(false);

        primaries.put(C, 0);
        assertThat(run(1, smallPackets, smallPackets)).containsOnly(true);
    }

    @ParameterizedTest
    @MethodSource("halfBroken")
    void anotherHalfBrokenMachineCountsOnlyIfItKeepsPrimaries(Network bad) {
        assertThat(run(23, GOOD, bad)).containsOnly(true);
        primaries.put(C, 0);
        assertThat(run(600, GOOD, bad)).containsOnly(true);
        primaries.put(C, 1);
        assertThat(run(20, GOOD, bad))
                .as("the delay starts over")
                .startsWith(true)
                .endsWith(false);
        assertThat(run(600, GOOD, bad)).containsOnly(false);
    }

    @Test
    void oneUnreachablePrimaryIsNoticedWithinTenSeconds() {
        assertThat(run(9, GOOD, CUT)).endsWith(false);
        leader = "second";
        assertThat(run(9, GOOD, CUT)).containsOnly(false);
    }

    @Test
    void anElectionDoesNotExcuseAnUnreachablePrimary() {
        run(9, GOOD, CUT);
        leader = "second";
        primaries.put(C, 0);
        run(1, GOOD, CUT);
        primaries.put(C, 2);
        assertThat(run(9, GOOD, CUT)).containsOnly(false);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 12})
    void staysReadyWhenTheLeadersMachineDies(int graceSeconds) {
        graceMs = 1000L * graceSeconds;
        leader = "";
        assertThat(run(6, GOOD, CUT)).containsOnly(true);
        leader = "second";
        assertThat(run(graceSeconds + 2, GOOD, CUT)).containsOnly(true);
        primaries.remove(C);
        assertThat(run(60, GOOD, GOOD)).containsOnly(true);
    }

    @Test
    void aSlowFailoverCountsOnlyIfNoServerIsLeft() {
        primaries.put(C, 0);
        assertThat(run(60, GOOD, CUT)).containsOnly(true);
        primaries.keySet().retainAll(List.of(C));
        assertThat(run(1, GOOD, CUT)).containsOnly(false);
    }

    @Test
    void staysReadyThroughShortOutages() {
        Network blips = (atMs, isLarge) -> atMs % 60_000 > 3_500;
        assertThat(run(600, blips, blips)).containsOnly(true);
    }

    /** Returns whether the gateway was ready at each tick. */
    private List<Boolean> run(int seconds, Network toB, Network toC) {
        List<Boolean> ready = new ArrayList<>();
        for (long endMs = nowMs + 1000L * seconds; nowMs < endMs; nowMs += ServerLink.TICK_MS) {
            if (!leader.isEmpty()) {
                rules.onLeaderAnswer(leader, Map.copyOf(primaries), graceMs);
            }
            rules.onTick();
            ready.add(rules.findProblem().isEmpty());
            rules.links().forEach((server, link) -> {
                Network network = server.equals(A) ? GOOD : server.equals(B) ? toB : toC;
                link.beginLargeProbe();
                if (network.passes(nowMs, true)) {
                    link.endLargeProbe(true);
                }
                if (network.passes(nowMs, false)) {
                    link.resetAbsence();
                }
            });
        }
        return ready;
    }
}
