package dev.sluice.replica.load;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tracks which primaries of a node are about to switch generations, and wakes the replicas that wait for them. Thread-safe. */
final class NodeSwitches {
    private final Set<Object> switching = new HashSet<>();
    private final Map<Object, Runnable> waiting = new LinkedHashMap<>();

    void record(Object replica, boolean isSwitching) {
        List<Runnable> woken = new ArrayList<>();
        synchronized (this) {
            if (isSwitching) {
                switching.add(replica);
            } else if (switching.remove(replica) && switching.isEmpty()) {
                woken.addAll(waiting.values());
                waiting.clear();
            }
        }
        woken.forEach(Runnable::run);
    }

    /** Returns false if no primary is switching. Otherwise {@code wake} runs on any thread once none is, unless a later call replaces it. */
    synchronized boolean await(Object replica, Runnable wake) {
        if (!switching.isEmpty()) {
            waiting.put(replica, wake);
        }
        return !switching.isEmpty();
    }

    synchronized void stopWaiting(Object replica) {
        waiting.remove(replica);
    }
}
