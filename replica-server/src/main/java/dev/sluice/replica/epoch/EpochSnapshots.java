package dev.sluice.replica.epoch;

import dev.sluice.common.time.Clock;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.ReadableRows;
import java.util.Iterator;
import java.util.Map;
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

    private final Clock clock;
    private final ConcurrentSkipListMap<Long, Taken> taken = new ConcurrentSkipListMap<>();
    private Set<Long> wanted = Set.of();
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
        if (epoch >= committed || wanted.contains(epoch)) {
            onEnded(epoch, rowsNow);
            releaseOldestBeyond(0, epoch);
        }
    }

    private void releaseOldestBeyond(int max, long newest) {
        Iterator<Map.Entry<Long, Taken>> oldest =
                taken.headMap(newest).entrySet().iterator();
        while (taken.size() > max && oldest.hasNext()) {
            Map.Entry<Long, Taken> each = oldest.next();
            if (each.getKey() != committed && !wanted.contains(each.getKey())) {
                oldest.remove();
                each.getValue().snapshot.close();
            }
        }
    }

    /**
     * What the meta leader says.
     *
     * @param newCommitted the newest that has ended in all partitions of the app; 0 if it does not know of one yet
     * @param kept these stay until it says something else
     */
    public void onTold(long newCommitted, Set<Long> kept) {
        if (newCommitted == 0) {
            return; // a new leader: what the one before has said holds until this one has heard of all partitions
        }
        committed = Math.max(committed, newCommitted);
        for (long epoch : wanted) {
            Taken released = kept.contains(epoch) ? null : taken.get(epoch);
            if (released != null) {
                released.untilMs = clock.nowMs() + SUPERSEDED_MS_MAX;
            }
        }
        wanted = Set.copyOf(kept);
    }

    public void onTick() {
        long nowMs = clock.nowMs();
        taken.entrySet().removeIf(each -> {
            boolean isOver = !wanted.contains(each.getKey()) && each.getValue().untilMs <= nowMs;
            if (isOver) {
                each.getValue().snapshot.close();
            }
            return isOver;
        });
    }

    /** The engine goes, and all with it. */
    public void clear() {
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

    /** The rows at the app's committed epoch; null if that is not known, or they are not here. Any thread. */
    public @Nullable ReadableRows findCommitted() {
        Taken found = taken.get(committed);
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
