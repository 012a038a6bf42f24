package dev.sluice.redis;

import dev.sluice.common.metrics.Metrics;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Bounds the number of a gateway's connections, and the memory that they hold together. Thread-safe. */
final class Connections {
    private static final Logger LOG = LoggerFactory.getLogger(Connections.class);

    private final int countMax;
    private final long bytesMax;
    private final Set<Connection> open = new LinkedHashSet<>();
    private final Set<Connection> unauthenticated = new LinkedHashSet<>();
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder refused;
    private final LongAdder evicted;

    Connections(int countMax, long bytesMax, Metrics metrics) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
        metrics.gauge("redis_connections", "Open client connections.", this::count);
        metrics.gauge("redis_memory_bytes", "Memory of the requests and replies of all connections.", bytes::get);
        refused = metrics.counter(
                "redis_refused_connections", "Connections refused or closed because of connections_max.");
        evicted = metrics.counter(
                "redis_evicted_connections", "Connections closed to free the memory of their requests and replies.");
    }

    synchronized int count() {
        return open.size();
    }

    synchronized List<Connection> all() {
        return List.copyOf(open);
    }

    /** Returns false if there is no place. The oldest unauthenticated connection gives up its place, so that those cannot lock out others. */
    synchronized boolean admit(Connection connection) {
        if (open.size() >= countMax) {
            refused.increment();
            if (unauthenticated.isEmpty()) {
                return false;
            }
            evict(unauthenticated.iterator().next());
        }
        open.add(connection);
        unauthenticated.add(connection);
        return true;
    }

    synchronized void onAuthenticated(Connection connection) {
        unauthenticated.remove(connection);
    }

    synchronized void remove(Connection connection) {
        open.remove(connection);
        unauthenticated.remove(connection);
        bytes.addAndGet(-connection.releaseCharge());
    }

    /** True if connections should not add to their unsent replies. */
    boolean isMemoryTight() {
        return bytes.get() > bytesMax / 2;
    }

    /** Counts a change of a connection's memory, and closes connections if the total is too large. */
    void charge(long delta) {
        if (bytes.addAndGet(delta) > bytesMax && delta > 0) {
            freeMemory();
        }
    }

    /** Closes the connections that have held the most memory for the longest time without progress. */
    private synchronized void freeMemory() {
        long nowNanos = System.nanoTime();
        while (bytes.get() > bytesMax && !open.isEmpty()) {
            Connection worst = Collections.max(open, Comparator.comparingDouble(each -> each.burden(nowNanos)));
            LOG.warn(
                    "Closing {}: requests and replies exceed {} bytes, a quarter of the heap. If the client reads its"
                            + " replies promptly, increase the heap",
                    worst,
                    bytesMax);
            evicted.increment();
            evict(worst);
        }
    }

    private void evict(Connection connection) {
        remove(connection);
        connection.abort();
    }
}
