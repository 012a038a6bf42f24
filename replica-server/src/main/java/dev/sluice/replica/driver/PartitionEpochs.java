package dev.sluice.replica.driver;

import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.mutation.Change.EpochMark;
import dev.sluice.replica.replication.RecentMutations;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.wire.internal.EpochOrder;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Ends the epochs of a partition as ordered by the meta leader, and keeps a snapshot of each. Updates run on the replica's event loop;
 * reads are thread-safe.
 */
public final class PartitionEpochs {
    private final EngineSlot slot;
    private final RecentMutations recentMutations;
    private final ClientWrites writes;
    private final RoleHost replica;
    private final LongConsumer onEnded;
    private final LongFunction<@Nullable ReadableRows> stored;
    /** Up to this decree a reopened engine may already hold rows of a publish that it has yet to replay, so no snapshots are taken. */
    private long rowsAheadTo;

    /** True while a proposed mark is outstanding. Further marks would only queue behind it. */
    private boolean isProposed;

    /**
     * Creates the epoch tracker of a replica.
     *
     * @param stored finds the on-disk copy of a kept epoch
     * @param onEnded called on a primary for each epoch that all members have ended
     */
    PartitionEpochs(
            EngineSlot slot,
            RecentMutations recentMutations,
            ClientWrites writes,
            RoleHost replica,
            LongFunction<@Nullable ReadableRows> stored,
            LongConsumer onEnded) {
        this.slot = slot;
        this.recentMutations = recentMutations;
        this.writes = writes;
        this.replica = replica;
        this.stored = stored;
        this.onEnded = onEnded;
        onOpened();
    }

    /** Returns the rows as of the end of the epoch, or null if this replica does not have them. */
    public @Nullable ReadableRows find(long epoch) {
        ReadableRows snapshot = slot.epochs().find(epoch);
        return snapshot != null ? snapshot : stored.apply(epoch);
    }

    /** The rows at the app's committed epoch, or their substitute; null if neither is here. */
    public @Nullable ReadableRows findCommitted() {
        return slot.epochs().findCommitted();
    }

    /** Called when the engine is reopened. */
    void onOpened() {
        rowsAheadTo = recentMutations.prepared();
    }

    /** Handles the leader's epoch order, which the leader repeats until the requested epoch has ended. */
    void onOrder(EpochOrder order) {
        slot.epochs().onLeaderUpdate(order.getCommitted(), order.isSetKept() ? order.getKept() : Set.of());
        if (replica.isClosed() || !isPrimary() || slot.isVacant()) {
            return;
        }
        long unappliedEpoch = recentMutations.newestEpochAfter(slot.appliedDecree());
        if (order.getWanted() == 0 || isProposed) {
            return;
        }
        if (Math.max(slot.epoch(), unappliedEpoch) < order.getWanted()) {
            isProposed = true;
            writes.mark(new EpochMark(order.getWanted()), (decree, error) -> isProposed = false);
        } else if (unappliedEpoch == 0) {
            onEnded.accept(slot.epoch()); // the earlier report was lost
        }
    }

    /** Called when an epoch has ended at the decree, before any later mutation is applied. */
    void onMarked(long epoch, long decree) {
        if (replica.isClosed()) {
            return;
        }
        if (decree > rowsAheadTo && replica.role().name() == RoleName.LEARNER) {
            slot.epochs().onLearned(epoch, slot.watched()::snapshot);
        } else if (decree > rowsAheadTo) {
            slot.epochs().onEnded(epoch, slot.watched()::snapshot);
        }
        // Mutations inherited by a new primary may end later epochs, and the reported epoch must never decrease.
        if (isPrimary() && recentMutations.newestEpochAfter(decree) == 0) {
            onEnded.accept(epoch);
        }
    }

    private boolean isPrimary() {
        return replica.role().name() == RoleName.PRIMARY;
    }
}
