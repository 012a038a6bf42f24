package dev.sluice.replica.epoch;

import dev.sluice.common.time.Clock;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.ReadableRows;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one replica as they were when its last epochs ended. They are lost when its engine goes. One thread changes this, any
 * thread reads.
 */
public final class EpochSnapshots {
    /** Whoever has just heard that an epoch is committed still finds it for so long, though others have ended since. */
    static final long SUPERSEDED_MS_MAX = 30_000;

    /** The last one holds back the space of what is overwritten for so long, if nobody wants it to stay. */
    static final long UNWANTED_MS_MAX = 600_000;

    /** Beyond this many, the oldest snapshots that are neither kept nor committed are released early. */
    static final int SNAPSHOTS_MAX = 1_000;

    /** Reads that have found a substitute end within this time after it was replaced. */
    private static final long REPLACED_MS_MAX = 5_000;

    private final Clock clock;
    private final ConcurrentSkipListMap<Long, Taken> taken = new ConcurrentSkipListMap<>();
    private final List<Taken> replaced = new ArrayList<>();
    /** As the meta leader's last order says. */
    private Set<Long> wanted = Set.of();
    /** As the app's envs say. */
    private Set<Long> kept = Set.of();
    /** These have a copy on the disk, and need no snapshot. */
    private Set<Long> stored = Set.of();

    private boolean holdsCommitted;
    private volatile @Nullable Substitute substitute;
    /** The newest that has ended in all partitions of the app; 0 if none is known. */
    private volatile long committed;

    /** Of one epoch. */
    private static final class Taken {
        private final EngineSnapshot snapshot;
        private final ReadableRows rows;
        /** Until then it stays in any case. */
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

    /** An epoch has just ended; nothing that came after it is applied yet. */
    public void onEnded(long epoch, Supplier<EngineSnapshot> rowsNow) {
        Map.Entry<Long, Taken> last = taken.lastEntry();
        if (last != null) {
            if (last.getKey() >= epoch) {
                return; // its mark was applied again, on an engine that was opened anew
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
     * What the meta leader says.
     *
     * @param newCommitted the newest that has ended in all partitions of the app; 0 if it does not know of one yet
     * @param toHold these stay until it says something else
     */
    public void onTold(long newCommitted, Set<Long> toHold) {
        if (newCommitted == 0) {
            return; // a new leader: what the one before has said holds until this one has heard of all partitions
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

    /** That epoch has ended in all partitions of the app. */
    public void onCommitted(long epoch) {
        committed = Math.max(committed, epoch);
        Substitute now = substitute;
        if (now != null && now.afterEpoch() < committed) {
            dropSubstitute();
        }
    }

    /** True if that is the app's committed epoch. */
    public boolean isCommitted(long epoch) {
        return epoch != 0 && epoch == committed;
    }

    /** The app's envs keep these epochs; those in {@code nowStored} have a copy on the disk. */
    public void onKept(Set<Long> nowKept, Set<Long> nowStored) {
        kept = nowKept;
        stored = nowStored;
    }

    /** While true, the committed epoch stays, and so does the newest, which may be committed later. */
    public void setHoldsCommitted(boolean holds) {
        holdsCommitted = holds;
    }

    /**
     * Lets the present rows stand in for the committed epoch.
     *
     * @param lastEpoch the last that has ended here: the rows are newer, and serve until a higher one is committed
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
        taken.entrySet().removeIf(each -> !isHeld(each.getKey()) && closeIfOver(each.getValue(), nowMs));
        replaced.removeIf(each -> closeIfOver(each, nowMs));
    }

    private static boolean closeIfOver(Taken each, long nowMs) {
        boolean isOver = each.untilMs <= nowMs;
        if (isOver) {
            each.snapshot.close();
        }
        return isOver;
    }

    /** The engine goes, and all with it. */
    public void clear() {
        dropSubstitute();
        replaced.forEach(each -> each.snapshot.close());
        replaced.clear();
        taken.values().removeIf(each -> {
            each.snapshot.close();
            return true;
        });
    }

    /** The rows at that epoch; null if they are not here. Any thread. */
    public @Nullable ReadableRows find(long epoch) {
        Taken found = taken.get(epoch);
        return found == null ? null : found.rows;
    }

    /** The rows at the app's committed epoch, or their substitute; null if neither is here. Any thread. */
    public @Nullable ReadableRows findCommitted() {
        Substitute now = substitute;
        Taken found = now != null ? now.taken() : taken.get(committed);
        return found == null ? null : found.rows;
    }

    /** A read that has begun fails if the snapshot goes; a cursor keeps it. */
    private record RowsAtEpoch(EngineSnapshot taken) implements ReadableRows {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return taken.get(key);
        }

        @Override
        public byte @Nullable [] getFromMemory(byte[] key) {
            return taken.getFromMemory(key);
        }

        @Override
        public EngineSnapshot snapshot() {
            return new Borrowed(taken);
        }
    }

    /** Whoever reads does not end it for others. */
    private record Borrowed(EngineSnapshot taken) implements EngineSnapshot {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return taken.get(key);
        }

        @Override
        public Cursor cursor() {
            return taken.cursor();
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
