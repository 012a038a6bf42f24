package dev.sluice.client;

import static java.util.Objects.requireNonNull;

import dev.sluice.common.data.RowsVersion;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The newest generation that the batch reads of one table have seen, in any partition. All clients of a gateway share it. Thread-safe.
 */
final class NewestRows {
    private final AtomicReference<Seen> seen = new AtomicReference<>(new Seen(0, RowsVersion.FIRST));
    private final Supplier<Routing.@Nullable Snapshot> routing;

    private record Seen(int appId, RowsVersion version) {}

    NewestRows(Supplier<Routing.@Nullable Snapshot> routing) {
        this.routing = routing;
    }

    private boolean hasLostName(int appId) {
        Routing.Snapshot now = routing.get();
        return now != null && now.appId() != appId;
    }

    RowsVersion of(int appId) {
        Seen now = requireNonNull(seen.get());
        return now.appId == appId ? now.version : RowsVersion.FIRST;
    }

    void onRead(int appId, RowsVersion version) {
        if (of(appId).loadId() < version.loadId() && !hasLostName(appId)) {
            seen.updateAndGet(now ->
                    now.appId == appId && now.version.loadId() >= version.loadId() ? now : new Seen(appId, version));
        }
    }

    /**
     * Where the entities of one part come from.
     *
     * @param awaited what the request has told the replica to wait for
     */
    record Origin(NewestRows newest, int appId, RowsVersion version, RowsVersion awaited) {
        boolean isOfFormerApp() {
            return newest.hasLostName(appId);
        }

        boolean isOutdated() {
            return version.precedes(newest.of(appId));
        }

        /** False if the replica has already been given its time for the newest switch. */
        boolean isWorthRepeating() {
            return isOutdated() && awaited.loadId() < newest.of(appId).loadId();
        }
    }
}
