package dev.sluice.replica.traffic;

import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.admin.KeyMeasure;
import dev.sluice.wire.admin.KeyTraffic;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Counts one replica's traffic by key while somebody watches. A watch takes at most 200 KiB, and expires. Thread-safe. */
public final class KeyWatches {
    private static final int WATCHES_MAX = 4;

    private record Watch(long id, long expiresMs, Map<KeyMeasure, KeySketch> sketches) {
        KeySketch of(KeyMeasure measure) {
            return Objects.requireNonNull(sketches.get(measure));
        }
    }

    private final List<Watch> watches = new CopyOnWriteArrayList<>();

    /** Returns false if this watch, or too many others, are running. */
    public synchronized boolean start(long id, long expiresMs) {
        if (watches.size() >= WATCHES_MAX || watches.stream().anyMatch(watch -> watch.id() == id)) {
            return false;
        }
        Map<KeyMeasure, KeySketch> sketches = new EnumMap<>(KeyMeasure.class);
        for (KeyMeasure measure : KeyMeasure.values()) {
            sketches.put(measure, new KeySketch());
        }
        return watches.add(new Watch(id, expiresMs, sketches));
    }

    /** The counts so far; empty if the watch is not running. */
    public Optional<KeyTraffic> report(long id, KeyMeasure measure) {
        return watches.stream()
                .filter(watch -> watch.id() == id)
                .findAny()
                .map(watch -> watch.of(measure).report(measure));
    }

    public void stop(long id) {
        watches.removeIf(watch -> watch.id() == id);
    }

    void onTick(long nowMs) {
        watches.removeIf(watch -> watch.expiresMs() <= nowMs);
    }

    /** Called before throttling, so that requests count even if they are rejected or time out. */
    public void onRequest(KeyMeasure measure, Object request) {
        if (!watches.isEmpty()) {
            watches.forEach(watch ->
                    RequestKeys.ofRequest(request, key -> watch.of(measure).add(key, 1)));
        }
    }

    public void onThrottled(KeyMeasure measure, int requests) {
        watches.forEach(watch -> watch.of(measure).onThrottled(requests));
    }

    public void onReply(Object request, Object reply, long bytes) {
        if (!watches.isEmpty()) {
            watches.forEach(watch -> RequestKeys.ofReply(request, reply, bytes, watch.of(KeyMeasure.READ_BYTES)::add));
        }
    }

    /** Counts the rows that a write changes, which may be far larger than its request. */
    public void onRows(List<RowChange> rows) {
        if (!watches.isEmpty()) {
            watches.forEach(watch -> RequestKeys.ofChanges(rows, watch.of(KeyMeasure.WRITE_BYTES)::add));
        }
    }
}
