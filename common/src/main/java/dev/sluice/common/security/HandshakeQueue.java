package dev.sluice.common.security;

import dev.sluice.common.time.Clock;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Decides when each inbound handshake starts. Thread-safe.
 *
 * <p>The bound is on computations, not on connections: a handshake that waits for its peer occupies nothing.
 *
 * <p>Handshakes start in order of arrival, until a client gives up. From then until the queue is empty, the newest goes first, because the
 * oldest would probably leave before its handshake ends. The cluster's servers have their own line, which gets every second turn. Anyone
 * can claim to be a server, so that line has no absolute priority.
 */
final class HandshakeQueue {
    static final int WAITING_MAX = 16_384;

    /** A peer that leaves sooner, such as a health check, did not leave because of the wait. */
    private static final long PATIENCE_MS_MIN = 200;

    /** The connect timeout of Sluice's clients. */
    private static final long OVERLOAD_MS = 3_000;

    /** The oldest still gets one turn in so many, so that a patient client outlasts a storm. */
    private static final int TURNS_PER_OLDEST = 10;

    /** A connection that has sent its hello. Its methods run under the queue's lock, so they must only post a task. */
    interface Handshake {
        /** Starts a computation, which must end with {@link HandshakeQueue#onComputed}. */
        void start(boolean isOverloaded);

        /** The queue is full, and this connection has waited longest. */
        void refuse();
    }

    /** A place in the queue. */
    record Ticket(long number, long arrivalMs, boolean isServer, Handshake handshake) {}

    private final int computingMax;
    private final Clock clock;
    private final Line servers = new Line();
    private final Line clients = new Line();
    private long tickets;
    private long skipped;
    private int computing;
    private boolean wasServersTurn;

    HandshakeQueue(int computingMax, Clock clock) {
        this.computingMax = computingMax;
        this.clock = clock;
    }

    synchronized Ticket add(Handshake handshake, boolean isServer) {
        Ticket ticket = new Ticket(tickets++, clock.nowMs(), isServer, handshake);
        lineOf(ticket).add(ticket);
        startNext();
        return ticket;
    }

    /** The connection has closed before its handshake completed. */
    synchronized void onLeft(Ticket ticket) {
        lineOf(ticket).remove(ticket);
    }

    /** A started handshake needs another computation. It does not wait, and delays new handshakes instead. */
    synchronized void onComputing() {
        computing++;
    }

    synchronized void onComputed() {
        computing--;
        startNext();
    }

    synchronized int waiting() {
        return servers.waiting.size() + clients.waiting.size();
    }

    synchronized long skipped() {
        return skipped;
    }

    private Line lineOf(Ticket ticket) {
        return ticket.isServer() ? servers : clients;
    }

    private void startNext() {
        while (computing < computingMax && waiting() > 0) {
            computing++;
            wasServersTurn = clients.waiting.isEmpty() || (!wasServersTurn && !servers.waiting.isEmpty());
            (wasServersTurn ? servers : clients).startOne();
        }
    }

    private final class Line {
        private final NavigableSet<Ticket> waiting = new TreeSet<>(Comparator.comparingLong(Ticket::number));
        private boolean hasLostPeer;
        private boolean isOverloaded;
        private long turns;

        void add(Ticket ticket) {
            if (waiting.isEmpty()) {
                hasLostPeer = false;
                isOverloaded = false;
            } else if (waiting.size() >= WAITING_MAX) {
                Ticket oldest = waiting.first();
                remove(oldest);
                oldest.handshake().refuse();
            }
            waiting.add(ticket);
        }

        void remove(Ticket ticket) {
            hasLostPeer |= waitedMs(ticket) >= PATIENCE_MS_MIN;
            if (waiting.remove(ticket)) {
                skipped++;
            }
        }

        void startOne() {
            isOverloaded |= waitedMs(waiting.first()) >= (hasLostPeer ? PATIENCE_MS_MIN : OVERLOAD_MS);
            boolean takesNewest = hasLostPeer && ++turns % TURNS_PER_OLDEST != 0;
            Ticket next = Objects.requireNonNull(takesNewest ? waiting.pollLast() : waiting.pollFirst());
            next.handshake().start(isOverloaded);
        }

        private long waitedMs(Ticket ticket) {
            return clock.nowMs() - ticket.arrivalMs();
        }
    }
}
