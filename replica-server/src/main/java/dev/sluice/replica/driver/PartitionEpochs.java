package dev.sluice.replica.driver;

import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.mutation.Change.EpochMark;
import dev.sluice.replica.replication.History;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.wire.internal.EpochOrder;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Ends the epochs of a partition as the meta leader says, and keeps the rows as they were then. What changes this runs on the
 * replica's loop, any thread reads.
 */
public final class PartitionEpochs {
    private final EngineSlot slot;
    private final History history;
    private final ClientWrites writes;
    private final RoleHost replica;
    private final LongConsumer onEnded;
    private final LongFunction<@Nullable ReadableRows> stored;
    /** An engine that was opened may have the rows of a load whose publish it is yet to apply, up to here: no epoch is read there. */
    private long rowsAheadTo;

    /** One that is not in the log yet: others would only stand behind it. */
    private boolean isProposed;

    /**
     * @param stored finds the copy of a kept epoch on the disk
     * @param onEnded hears of each epoch that every member has ended, from a primary
     */
    PartitionEpochs(
            EngineSlot slot,
            History history,
            ClientWrites writes,
            RoleHost replica,
            LongFunction<@Nullable ReadableRows> stored,
            LongConsumer onEnded) {
        this.slot = slot;
        this.history = history;
        this.writes = writes;
        this.replica = replica;
        this.stored = stored;
        this.onEnded = onEnded;
        onOpened();
    }

    /** The rows as they were when that epoch ended; null if they are not here. */
    public @Nullable ReadableRows find(long epoch) {
        ReadableRows snapshot = slot.epochs().find(epoch);
        return snapshot != null ? snapshot : stored.apply(epoch);
    }

    /** The rows at the app's committed epoch, or their substitute; null if neither is here. */
    public @Nullable ReadableRows findCommitted() {
        return slot.epochs().findCommitted();
    }

    /** Its engine is opened anew. */
    void onOpened() {
        rowsAheadTo = history.prepared();
    }

    /** What the leader says of the app's epochs; it says it again until the wanted one has ended. */
    void onOrder(EpochOrder order) {
        slot.epochs().onTold(order.getCommitted(), order.isSetKept() ? order.getKept() : Set.of());
        if (replica.isClosed() || !isPrimary() || slot.isVacant()) {
            return;
        }
        long onItsWay = history.epochBehind(slot.appliedDecree());
        if (order.getWanted() == 0 || isProposed) {
            return;
        }
        if (Math.max(slot.epoch(), onItsWay) < order.getWanted()) {
            isProposed = true;
            writes.mark(new EpochMark(order.getWanted()), (decree, error) -> isProposed = false);
        } else if (onItsWay == 0) {
            onEnded.accept(slot.epoch()); // what was said before has not arrived
        }
    }

    /** An epoch has ended at that decree, and nothing behind it is applied yet. */
    void onMarked(long epoch, long decree) {
        if (replica.isClosed()) {
            return;
        }
        if (decree > rowsAheadTo && replica.role().name() == RoleName.LEARNER) {
            slot.epochs().onLearned(epoch, slot.watched()::snapshot);
        } else if (decree > rowsAheadTo) {
            slot.epochs().onEnded(epoch, slot.watched()::snapshot);
        }
        // What a new primary has taken over may end others: what is said never goes back.
        if (isPrimary() && history.epochBehind(decree) == 0) {
            onEnded.accept(epoch);
        }
    }

    private boolean isPrimary() {
        return replica.role().name() == RoleName.PRIMARY;
    }
}
