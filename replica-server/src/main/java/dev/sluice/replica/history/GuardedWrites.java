package dev.sluice.replica.history;

import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.List;

/**
 * Whether a partition serves writes that a {@code replace} must not discard unasked: those of Redis clients, and entity deletes. The state
 * is computed from mutations alone, so all replicas agree on it.
 *
 * @param lastMs the time of the newest such write; 0 for none
 * @param supersededBy the first {@code replace} since then that did not keep it; 0 for none
 */
public record GuardedWrites(long lastMs, long supersededBy) {
    public static final GuardedWrites NONE = new GuardedWrites(0, 0);

    public boolean areServed() {
        return lastMs > 0 && supersededBy == 0;
    }

    public GuardedWrites after(List<RowChange> rows, long timeMs, WriteHistory history) {
        for (RowChange row : rows) {
            if (row.isGuarded()) {
                return new GuardedWrites(Math.max(timeMs, history.clockMs()), 0);
            }
        }
        return this;
    }

    /** The state after a publish, given the history before it. */
    public GuardedWrites after(Publish publish, WriteHistory history) {
        if (publish.mode() == LoadMode.ROLLBACK && publish.rollbackTo() < supersededBy) {
            return new GuardedWrites(lastMs, 0);
        }
        boolean areKept = history.isPinnedFor(publish.loadId()) && history.pinFromMs() <= lastMs;
        return publish.mode() == LoadMode.REPLACE && areServed() && !areKept
                ? new GuardedWrites(lastMs, publish.loadId())
                : this;
    }
}
