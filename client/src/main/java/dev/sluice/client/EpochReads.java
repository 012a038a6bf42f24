package dev.sluice.client;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses the server for reads at one epoch. Any member that has the epoch may serve; the last one that did is preferred. All reads are of
 * the app that answered first, because another app that gets the name may have the same epoch.
 */
final class EpochReads {
    private final long epoch;
    private final Map<Gpid, HostPort> holders = new ConcurrentHashMap<>();
    private final AtomicInteger appId = new AtomicInteger();

    EpochReads(long epoch) {
        if (epoch <= 0) {
            throw new IllegalArgumentException("epoch " + epoch + ": expected a committed epoch, greater than 0");
        }
        this.epoch = epoch;
    }

    long epoch() {
        return epoch;
    }

    /** Returns the server for the given attempt; empty if the partition has no members. */
    Optional<HostPort> server(Routing.Place place, int attempt) {
        HostPort holder = holders.get(place.gpid());
        if (holder != null
                && (holder.equals(place.primary().orElse(null))
                        || place.secondaries().contains(holder))) {
            return Optional.of(holder);
        }
        List<HostPort> members = new ArrayList<>();
        place.primary().ifPresent(members::add);
        members.addAll(place.secondaries());
        return members.isEmpty() ? Optional.empty() : Optional.of(members.get((attempt - 1) % members.size()));
    }

    /** 0 until the first answer. */
    int appId() {
        return appId.get();
    }

    /** Returns false if the answer is of another app than the first. */
    boolean onAnswer(Gpid gpid, HostPort server) {
        if (!server.equals(holders.get(gpid))) {
            holders.put(gpid, server);
        }
        return appId.updateAndGet(first -> first == 0 ? gpid.appId() : first) == gpid.appId();
    }

    void onFailure(Gpid gpid, HostPort server) {
        holders.remove(gpid, server);
    }
}
