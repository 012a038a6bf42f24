package dev.sluice.replica.load;

import dev.sluice.common.time.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Postpones a replica's reports, and the switch of a secondary, while primaries of its node switch generations. Readers see old and new rows side by
 * side until the last primary has switched. Confined to the replica's event loop.
 */
final class SwitchPriority {
    private static final Logger LOG = LoggerFactory.getLogger(SwitchPriority.class);

    /** Bounds the delay, because a primary may wait for a slow or failed member. */
    static final long DELAY_MS_MAX = 250;

    private final NodeSwitches node;
    private final EventLoop loop;
    private final List<Runnable> postponed = new ArrayList<>();
    private EventLoop.@Nullable Timer timer;
    private long loadId;
    private long sinceMs;
    /** Each load postpones work only once. */
    private long postponedLoadId;

    SwitchPriority(NodeSwitches node, EventLoop loop) {
        this.node = node;
        this.loop = loop;
    }

    /**
     * Follows the replica's state.
     *
     * @param switchingLoadId the load whose switch is ordered; 0 for none
     * @param isAwaited this replica is a primary that has yet to switch
     */
    void follow(long switchingLoadId, boolean isAwaited) {
        loadId = switchingLoadId;
        node.record(this, isAwaited);
    }

    /** Returns true if the task is postponed, and false if the caller must do the work now. */
    boolean postpone(Runnable task) {
        if (timer == null) {
            if (loadId == 0
                    || loadId == postponedLoadId
                    || !node.await(this, () -> loop.execute(this::onNodeSwitched))) {
                return false;
            }
            postponedLoadId = loadId;
            sinceMs = loop.nowMs();
            timer = loop.schedule(DELAY_MS_MAX, this::resume);
        }
        postponed.add(task);
        return true;
    }

    void close() {
        postponed.clear();
        resume();
        follow(0, false);
    }

    /** Other nodes finish at about the same time, and their primaries may still need replies from this node. */
    private void onNodeSwitched() {
        if (timer != null) {
            long waitedMs = loop.nowMs() - sinceMs;
            timer.cancel();
            timer = loop.schedule(Math.max(0, Math.min(waitedMs / 2, DELAY_MS_MAX - waitedMs)), this::resume);
        }
    }

    private void resume() {
        if (timer != null) {
            timer.cancel();
            timer = null;
            node.stopWaiting(this);
            List<Runnable> due = List.copyOf(postponed);
            postponed.clear();
            due.forEach(SwitchPriority::run);
        }
    }

    /** As on the event loop, the failure of one task must not drop the others. */
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("A task that was postponed for a generation switch failed", e);
        }
    }
}
