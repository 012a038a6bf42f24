package dev.sluice.bulkload.load.app;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The latest load of each app in the meta state, whether in progress or ended.
 *
 * @param lastTick the highest value ever issued as a load id or epoch
 * @param byApp by app id
 */
public record Loads(long lastTick, SortedMap<Integer, AppLoad> byApp) {
    public static final Loads NONE = new Loads(0, Collections.emptySortedMap());

    public Loads {
        byApp = Collections.unmodifiableSortedMap(new TreeMap<>(byApp));
    }

    public Optional<AppLoad> find(int appId) {
        return Optional.ofNullable(byApp.get(appId));
    }

    /**
     * Returns the next load id or epoch: the wall-clock time, unless the last tick is ahead of it. The value thus also exceeds the ids that
     * replicas remember from a meta group whose journal was lost.
     */
    public long nextTick(long wallMs) {
        return Math.max(lastTick + 1, wallMs);
    }

    /** Returns a copy in which the given load replaces its app's previous entry. */
    public Loads with(AppLoad load) {
        SortedMap<Integer, AppLoad> next = new TreeMap<>(byApp);
        next.put(load.plan().appId(), load);
        return new Loads(Math.max(lastTick, Math.max(load.loadId(), load.phase().epoch())), next);
    }

    /** Records a tick that was issued for something other than a load. */
    public Loads ticked(long tick) {
        return new Loads(Math.max(lastTick, tick), byApp);
    }

    /** Returns a copy without the app's last load. The load id is never reused. */
    public Loads without(int appId) {
        SortedMap<Integer, AppLoad> next = new TreeMap<>(byApp);
        next.remove(appId);
        return new Loads(lastTick, next);
    }
}
