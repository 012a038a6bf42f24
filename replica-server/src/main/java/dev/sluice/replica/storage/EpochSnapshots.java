package dev.sluice.replica.storage;

import dev.sluice.common.data.RowsVersion;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.common.time.Clock;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.EntityFilter;
import dev.sluice.replica.engine.ReadableRows;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of one replica at the end of its recent epochs. They are lost when the engine closes. One thread modifies this
 * object; any thread may read it.
 */
public final class EpochSnapshots {
    /** How long a superseded snapshot is retained, so that a client that just saw its epoch committed can still read it. */
    static final long SUPERSEDED_MS_MAX = 30_000;

    /** How long the newest snapshot is retained unless it is held. A snapshot pins the disk space of overwritten rows. */
    static final long UNWANTED_MS_MAX = 600_000;

    /** Beyond this many, the oldest snapshots that are neither kept nor committed are released early. */
    static final int SNAPSHOTS_MAX = 1_000;

    /** How long a replaced substitute stays open, so that reads in progress can finish. */
    private static final long REPLACED_MS_MAX = 5_000;

    private final Clock clock;
    private final ConcurrentSkipListMap<Long, Taken> taken = new ConcurrentSkipListMap<>();
    private final List<Taken> replaced = new ArrayList<>();
    /** Epochs to hold, according to the meta leader's latest order. */
    private Set<Long> wanted = Set.of();
    /** Epochs to keep, according to the app's envs. */
    private Set<Long> kept = Set.of();
    /** Epochs that have a copy on disk and so need no snapshot. */
    private Set<Long> stored = Set.of();

    private boolean holdsCommitted;
    private volatile @Nullable Substitute substitute;
    /** The newest epoch that has ended in all partitions of the app; 0 if none is known. */
    private volatile long committed;

    /** A snapshot and its retention deadline. */
    private static final class Taken {
        private final EngineSnapshot snapshot;
        private final ReadableRows rows;
        /** The snapshot does not expire before this time. */
        private long untilMs;

        private Taken(EngineSnapshot snapshot, long untilMs) {
            this.snapshot = snapshot;
            this.rows = new RowsAtEpoch(snapshot);
            this.untilMs = untilMs;
        }
    }

    /** Rows that stand in for the committed epoch until one above {@code afterEpoch} is committed. */
    private record Substitute(long afterEpoch, Taken taken) {}

    public EpochSnapshots(Clock clock) {
        this.clock = clock;
    }

    /** Takes the snapshot of an epoch that has just ended. Must be called before any later mutation is applied. */
    public void onEnded(long epoch, Supplier<EngineSnapshot> rowsNow) {
        Map.Entry<Long, Taken> last = taken.lastEntry();
        if (last != null) {
            if (last.getKey() >= epoch) {
                return; // the epoch's mark was replayed on a reopened engine
            }
            last.getValue().untilMs = clock.nowMs() + SUPERSEDED_MS_MAX;
        }
        taken.put(epoch, new Taken(rowsNow.get(), clock.nowMs() + UNWANTED_MS_MAX));
        releaseOldestBeyond(SNAPSHOTS_MAX, epoch);
    }

    /**
     * As {@link #onEnded}, for a replica that is catching up. No client has read from it, so it needs only the kept epochs, the
     * committed one and the newest.
     */
    public void onLearned(long epoch, Supplier<EngineSnapshot> rowsNow) {
        if (epoch >= committed || wanted.contains(epoch) || kept.contains(epoch)) {
            onEnded(epoch, rowsNow);
            releaseOldestBeyond(0, epoch);
        }
    }

    private void releaseOldestBeyond(int max, long newest) {
        Iterator<Map.Entry<Long, Taken>> oldest =
                taken.headMap(newest).entrySet().iterator();
        while (taken.size() > max && oldest.hasNext()) {
            Map.Entry<Long, Taken> each = oldest.next();
            if (each.getKey() != committed && !isHeld(each.getKey())) {
                oldest.remove();
                each.getValue().snapshot.close();
            }
        }
    }

    /**
     * Applies the meta leader's order about epochs.
     *
     * @param newCommitted the newest epoch that has ended in all partitions of the app; 0 if the leader knows of none yet
     * @param toHold the epochs whose snapshots are retained until a later order omits them
     */
    public void onLeaderUpdate(long newCommitted, Set<Long> toHold) {
        if (newCommitted == 0) {
            return; // a new leader: the previous order applies until all partitions have reported to it
        }
        onCommitted(newCommitted);
        for (long epoch : wanted) {
            Taken released = toHold.contains(epoch) ? null : taken.get(epoch);
            if (released != null) {
                released.untilMs = clock.nowMs() + SUPERSEDED_MS_MAX;
            }
        }
        wanted = Set.copyOf(toHold);
    }

    /** Records that the epoch has ended in all partitions of the app. */
    public void onCommitted(long epoch) {
        committed = Math.max(committed, epoch);
        Substitute now = substitute;
        if (now != null && now.afterEpoch() < committed) {
            dropSubstitute();
        }
    }

    /** True if the epoch is the app's committed epoch. */
    public boolean isCommitted(long epoch) {
        return epoch != 0 && epoch == committed;
    }

    /** Sets the epochs that the app's envs keep; those in {@code nowStored} have a copy on disk. */
    public void onKept(Set<Long> nowKept, Set<Long> nowStored) {
        kept = nowKept;
        stored = nowStored;
    }

    /** While true, snapshots are retained for the committed epoch and for the newest epoch, which may be committed later. */
    public void setHoldsCommitted(boolean holds) {
        holdsCommitted = holds;
    }

    /**
     * Takes a snapshot of the current rows as a substitute for the committed epoch.
     *
     * @param lastEpoch the last epoch that ended on this replica; the substitute is newer, and serves until a later epoch is committed
     */
    public void takeSubstitute(long lastEpoch, Supplier<EngineSnapshot> rowsNow) {
        replaceSubstitute(new Substitute(Math.max(lastEpoch, committed), new Taken(rowsNow.get(), Long.MAX_VALUE)));
    }

    public void dropSubstitute() {
        replaceSubstitute(null);
    }

    private void replaceSubstitute(@Nullable Substitute next) {
        Substitute before = substitute;
        substitute = next;
        if (before != null) {
            before.taken().untilMs = clock.nowMs() + REPLACED_MS_MAX;
            replaced.add(before.taken());
        }
    }

    /** The substitute serves until an epoch above this one is committed; empty if there is no substitute. */
    public OptionalLong substituteAfter() {
        Substitute now = substitute;
        return now == null ? OptionalLong.empty() : OptionalLong.of(now.afterEpoch());
    }

    private boolean isHeld(long epoch) {
        if (holdsCommitted && (epoch == committed || taken.higherKey(epoch) == null)) {
            return true;
        }
        return (wanted.contains(epoch) || kept.contains(epoch)) && (epoch == committed || !stored.contains(epoch));
    }

    public void onTick() {
        long nowMs = clock.nowMs();
        taken.entrySet().removeIf(each -> !isHeld(each.getKey()) && closeIfExpired(each.getValue(), nowMs));
        replaced.removeIf(each -> closeIfExpired(each, nowMs));
    }

    private static boolean closeIfExpired(Taken each, long nowMs) {
        boolean isOver = each.untilMs <= nowMs;
        if (isOver) {
            each.snapshot.close();
        }
        return isOver;
    }

    /** Releases all snapshots, because the engine is being closed or replaced. */
    public void clear() {
        dropSubstitute();
        replaced.forEach(each -> each.snapshot.close());
        replaced.clear();
        taken.values().removeIf(each -> {
            each.snapshot.close();
            return true;
        });
    }

    /** The rows at that epoch; null if this replica has no snapshot of it. Any thread. */
    public @Nullable ReadableRows find(long epoch) {
        Taken found = taken.get(epoch);
        return found == null ? null : found.rows;
    }

    /** The rows at the app's committed epoch, or their substitute; null if neither exists. Any thread. */
    public @Nullable ReadableRows findCommitted() {
        Substitute now = substitute;
        Taken found = now != null ? now.taken() : taken.get(committed);
        return found == null ? null : found.rows;
    }

    /** A read in progress fails if the snapshot is released; an open cursor pins the snapshot. */
    private record RowsAtEpoch(EngineSnapshot taken) implements ReadableRows {
        @Override
        public RowsVersion version() {
            return taken.version();
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return taken.get(key);
        }

        @Override
        public byte @Nullable [] getFromMemory(byte[] key) {
            return taken.getFromMemory(key);
        }

        @Override
        public EntityFilter entityFilter() {
            return taken.entityFilter();
        }

        @Override
        public EngineSnapshot snapshot() {
            return new Borrowed(taken);
        }
    }

    /** A view of a shared snapshot. Closing the view leaves the snapshot open for other readers. */
    private record Borrowed(EngineSnapshot taken) implements EngineSnapshot {
        @Override
        public RowsVersion version() {
            return taken.version();
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return taken.get(key);
        }

        @Override
        public void getAll(List<byte[]> keys, Consumer<byte @Nullable []> values) {
            taken.getAll(keys, values);
        }

        @Override
        public EntityFilter entityFilter() {
            return taken.entityFilter();
        }

        @Override
        public void prefetch(byte[] key) {
            taken.prefetch(key);
        }

        @Override
        public RangeCursor rangeCursor(ValueFormat format, int expiryNow, SkipLimit limit) {
            return taken.rangeCursor(format, expiryNow, limit);
        }

        @Override
        public Cursor cursorDownTo(byte[] first) {
            return taken.cursorDownTo(first);
        }

        @Override
        public Cursor cursor() {
            return taken.cursor();
        }

        @Override
        public Cursor uncachedCursor() {
            return taken.uncachedCursor();
        }

        @Override
        public Cursor cursorOfAll() {
            return taken.cursorOfAll();
        }

        @Override
        public ForwardCursor cursorWithTombstones() {
            return taken.cursorWithTombstones();
        }

        @Override
        public void close() {}
    }
}
