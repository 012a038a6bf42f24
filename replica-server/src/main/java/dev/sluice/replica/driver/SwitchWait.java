package dev.sluice.replica.driver;

import dev.sluice.common.time.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Holds the parts of batch reads whose client has seen a {@code replace} or rollback that this replica is about to apply. It polls, so that
 * the publish needs no step for it. Thread-safe.
 */
public final class SwitchWait {
    /** From the first held read on. Later reads do not wait again for the same switch. */
    static final long WAIT_MS_MAX = 1_000;

    private static final long POLL_MS = 2;
    private static final int HELD_MAX = 10_000;

    private final EventLoop loop;
    private final List<Held> held = new ArrayList<>();
    private long loadId;
    private long endMs;

    private record Held(BooleanSupplier isBehind, long untilMs, Runnable read) {}

    SwitchWait(EventLoop loop) {
        this.loop = loop;
    }

    /**
     * Runs the read on the replica's event loop once the replica has switched, or the wait is over. Returns false if the caller must read now.
     *
     * @param waitMsMax how long the client can spare
     */
    public synchronized boolean hold(long forLoadId, BooleanSupplier isBehind, long waitMsMax, Runnable read) {
        long nowMs = loop.nowMs();
        if (forLoadId > loadId) {
            loadId = forLoadId;
            endMs = nowMs + WAIT_MS_MAX;
        }
        long waitMs = Math.min(waitMsMax, endMs - nowMs);
        if (waitMs <= 0 || held.size() == HELD_MAX) {
            return false;
        }
        held.add(new Held(isBehind, nowMs + waitMs, read));
        if (held.size() == 1) {
            loop.schedule(POLL_MS, this::poll);
        }
        return true;
    }

    private void poll() {
        List<Held> due = new ArrayList<>();
        synchronized (this) {
            long nowMs = loop.nowMs();
            held.removeIf(each -> (nowMs >= each.untilMs || !each.isBehind.getAsBoolean()) && due.add(each));
            if (!held.isEmpty()) {
                loop.schedule(POLL_MS, this::poll);
            }
        }
        due.forEach(each -> each.read.run());
    }
}
