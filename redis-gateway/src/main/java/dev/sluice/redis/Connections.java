package dev.sluice.redis;

import dev.sluice.common.metrics.Metrics;
import dev.sluice.redis.command.ServerStats;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** Bounds the number of a gateway's connections. Thread-safe. */
final class Connections {
    private final int countMax;
    private final Set<Connection> open = new LinkedHashSet<>();
    private final Set<Connection> unauthenticated = new LinkedHashSet<>();
    private final LongAdder refused;

    Connections(int countMax, Metrics metrics) {
        this.countMax = countMax;
        metrics.gauge("redis_connections", "Open client connections.", this::count);
        refused = metrics.counter(
                "redis_refused_connections", "Connections refused or closed because of connections_max.");
    }

    void addTo(ServerStats stats) {
        stats.add("Clients", "connected_clients", this::count);
        stats.add("Clients", "maxclients", () -> countMax);
        stats.add("Stats", "rejected_connections", refused::sum);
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
    }

    private void evict(Connection connection) {
        remove(connection);
        connection.abort();
    }
}
