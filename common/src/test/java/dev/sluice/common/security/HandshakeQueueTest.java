package dev.sluice.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.time.testing.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what a server with one core and the JDK's speed completes, in virtual time. */
final class HandshakeQueueTest {
    private static final int COST_MS = 12;
    private static final int ROUND_TRIP_MS = 20;
    private static final int MINUTE_MS = 60_000;
    private static final int CAPACITY_PER_MINUTE = MINUTE_MS / COST_MS;

    private final VirtualTime time = new VirtualTime();
    private final HandshakeQueue queue = new HandshakeQueue(16, time);
    private final List<Peer> connected = new ArrayList<>();
    private long busyUntilMs;
    private int started;
    private int startedInOverload;

    @ParameterizedTest
    @ValueSource(ints = {500, 2_000, 5_000})
    void threeTimesTheCapacityStillCompletesMostOfIt(int timeoutMs) {
        spread(3 * CAPACITY_PER_MINUTE, MINUTE_MS, () -> new Peer(false, timeoutMs, () -> {}));
        time.advance(MINUTE_MS);

        assertThat(connected).hasSizeGreaterThan(CAPACITY_PER_MINUTE * 85 / 100);
        assertThat(queue.skipped()).isGreaterThan(CAPACITY_PER_MINUTE);
    }

    @Test
    void aRetryingFleetConnectsWithLittleWastedWork() {
        spread(2_000, 5_000, this::persist);
        time.advance(30_000);

        assertThat(connected).hasSize(2_000);
        assertThat(started).isLessThan(2_300);
    }

    @Test
    void aPatientBurstIsServedInOrderEvenAfterAStorm() {
        spread(2_000, 0, this::persist);
        time.advance(MINUTE_MS);
        connected.clear();

        List<Peer> arrived = new ArrayList<>();
        spread(3_000, 1_000, () -> arrived.add(new Peer(false, MINUTE_MS, () -> {})));
        time.advance(MINUTE_MS);

        assertThat(connected).hasSize(3_000).isEqualTo(arrived);
    }

    @Test
    void aShortBurstBesideHealthChecksIsNoOverload() {
        spread(200, 0, () -> new Peer(false, 3_000, () -> {}));
        spread(20, 2_000, () -> new Peer(false, 1, () -> {}));
        time.advance(MINUTE_MS);

        assertThat(connected).hasSize(200);
        assertThat(startedInOverload).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void neitherLineLocksOutTheOther(boolean areServers) {
        List<Peer> few = new ArrayList<>();
        spread(10 * CAPACITY_PER_MINUTE, MINUTE_MS, () -> new Peer(!areServers, 5_000, () -> {}));
        spread(100, MINUTE_MS, () -> few.add(new Peer(areServers, 300, () -> {})));
        time.advance(MINUTE_MS);

        assertThat(connected).containsAll(few);
    }

    @Test
    void patientClientsOutlastAStorm() {
        List<Peer> patient = new ArrayList<>();
        spread(10 * CAPACITY_PER_MINUTE, MINUTE_MS, () -> new Peer(false, 2_000, () -> {}));
        spread(47, 50_000, () -> patient.add(new Peer(false, 5_000, () -> {})));
        time.advance(MINUTE_MS);

        assertThat(connected).containsAll(patient);
    }

    @Test
    void aFullQueueRefusesItsOldest() {
        List<Peer> all = new ArrayList<>();
        spread(16 + HandshakeQueue.WAITING_MAX + 1, 0, () -> all.add(new Peer(false, MINUTE_MS, () -> {})));
        time.runDue();

        assertThat(queue.waiting()).isEqualTo(HandshakeQueue.WAITING_MAX);
        assertThat(all).filteredOn(peer -> peer.hasEnded).containsExactly(all.get(16));
    }

    private void persist() {
        var unused = new Peer(false, 5_000, this::persist);
    }

    private void spread(int count, long periodMs, Runnable arrival) {
        for (int i = 0; i < count; i++) {
            time.schedule(periodMs * i / count, arrival);
        }
    }

    private final class Peer implements HandshakeQueue.Handshake {
        private boolean hasEnded;

        Peer(boolean isServer, int timeoutMs, Runnable onTimeout) {
            HandshakeQueue.Ticket ticket = queue.add(this, isServer);
            time.schedule(timeoutMs, () -> {
                if (!hasEnded) {
                    hasEnded = true;
                    queue.onLeft(ticket);
                    onTimeout.run();
                }
            });
        }

        @Override
        public void start(boolean isOverloaded) {
            assertThat(hasEnded).isFalse();
            started++;
            startedInOverload += isOverloaded ? 1 : 0;
            busyUntilMs = Math.max(busyUntilMs, time.nowMs()) + COST_MS;
            time.schedule(busyUntilMs - time.nowMs(), queue::onComputed);
            time.schedule(busyUntilMs - time.nowMs() + ROUND_TRIP_MS, () -> {
                if (!hasEnded) {
                    hasEnded = true;
                    connected.add(this);
                }
            });
        }

        @Override
        public void refuse() {
            hasEnded = true;
        }
    }
}
