package dev.sluice.replica.history;

import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The {@link ServingPeriods} of formats 8 to 10. Times are on the history's clock, and 0 where the history does not reach.
 *
 * @param exactSinceMs earlier writes were recorded before format version 8, which did not track whether they are still visible
 * @param lastMergeMs the last load into an existing generation, or rollback that kept writes; it may have overwritten any earlier write
 * @param periods oldest first; the last one is open. Empty until the first mutation of format version 8
 */
record Format10Periods(long exactSinceMs, long lastMergeMs, List<Period> periods) implements ServingPeriods {
    private static final long OPEN = Long.MAX_VALUE;

    /**
     * A time during which one generation was current, or a part of that time.
     *
     * @param writes the rows that clients wrote; both parts of a split period have its counts
     * @param shownBy the generations that have received the period: true if they show its writes, false if the set of a
     *     {@code replace} has superseded them. All other generations lack the period
     */
    record Period(long generation, long startMs, long endMs, long writes, long mergedRows, Map<Long, Boolean> shownBy) {
        Period {
            shownBy = Map.copyOf(shownBy);
        }

        private static Period open(long generation, long startMs) {
            return new Period(generation, startMs, OPEN, 0, 0, Map.of(generation, true));
        }

        boolean isOpen() {
            return endMs == OPEN;
        }

        boolean isShown() {
            return shownBy.containsValue(true);
        }

        boolean isShownBy(long id) {
            return shownBy.getOrDefault(id, false);
        }

        boolean isLackedBy(long id) {
            return !shownBy.containsKey(id);
        }

        private Period between(long fromMs, long toMs) {
            return new Period(generation, fromMs, toMs, writes, mergedRows, shownBy);
        }

        private Period counting(long newWrites, long newMergedRows) {
            return new Period(generation, startMs, endMs, newWrites, newMergedRows, shownBy);
        }

        private Period receivedBy(long id, boolean isShown) {
            Map<Long, Boolean> next = new HashMap<>(shownBy);
            next.put(id, isShown);
            return new Period(generation, startMs, endMs, writes, mergedRows, next);
        }

        private Period restrictedTo(Set<Long> ids) {
            Map<Long, Boolean> next = new HashMap<>(shownBy);
            next.keySet().retainAll(ids);
            return new Period(generation, startMs, endMs, writes, mergedRows, next);
        }
    }

    Format10Periods {
        periods = List.copyOf(periods);
    }

    /** The engine's periods, with the writes up to now. If the engine tracks none yet, they are inferred from its other state. */
    Format10Periods upToNow(HistoryStatus engine) {
        GenerationInfo current = engine.currentGeneration();
        return isTracked()
                ? withOpen(open -> open.counting(current.writes() - open.mergedRows(), open.mergedRows()))
                : infer(current, engine.history(), engine.servingOrder(), engine.publishedLoadId());
    }

    private static Format10Periods stored(HistoryStatus engine) {
        return (Format10Periods) engine.servingPeriods();
    }

    /** Format version 7 knows which writes the previous generation lacks, but only if a {@code replace} has superseded it. */
    private static Format10Periods infer(
            GenerationInfo current, WriteHistory history, ServingOrder order, long publishedLoadId) {
        long switchId = order.replacedBy().values().stream().reduce(current.id(), Math::max);
        // Merged rows were counted together with the writes.
        boolean hasMerged = publishedLoadId > switchId;
        Period open = Period.open(current.id(), 0)
                .counting(hasMerged ? 0 : current.writes(), hasMerged ? current.writes() : 0);
        long exactSinceMs = history.isRecording() ? history.clockMs() + 1 : 0;
        if (switchId != current.id() || history.replaced().isEmpty()) {
            return new Format10Periods(exactSinceMs, 0, List.of(open));
        }
        WriteHistory.Replaced previous =
                history.replaced().get(history.replaced().size() - 1);
        Period shared = Period.open(current.id(), 0).between(0, previous.keepFromMs());
        return new Format10Periods(
                exactSinceMs,
                0,
                List.of(shared.receivedBy(previous.generation(), true), open.between(previous.keepFromMs(), OPEN)));
    }

    /** The periods that the engine must store with a mark; called before the mark is applied. */
    static Format10Periods after(HistoryMark mark, HistoryStatus engine) {
        Format10Periods stored = stored(engine);
        if (!stored.isTracked() && !mark.tracksPeriods()) {
            return stored(engine);
        }
        Format10Periods now = stored.isTracked() ? stored : stored.upToNow(engine);
        if (engine.history().isRecording()) {
            return now;
        }
        // A new history has no entries from closed periods.
        return new Format10Periods(
                0,
                0,
                now.periods.stream()
                        .map(each -> each.between(0, each.isOpen() ? OPEN : 0))
                        .toList());
    }

    /**
     * The periods that the engine must store with a publish; called before the publish is applied.
     *
     * @param next the history after the publish
     * @param to the current generation after the publish
     * @param mergedRows the rows that the load adds to the current generation
     */
    static Format10Periods after(Publish publish, HistoryStatus engine, WriteHistory next, long to, long mergedRows) {
        if (!engine.servingPeriods().isTracked() && !publish.tracksPeriods()) {
            return stored(engine);
        }
        long nowMs = next.isRecording() ? next.clockMs() : 0;
        Format10Periods before = stored(engine).upToNow(engine);
        long from = before.current();
        if (from == to) {
            List<Period> counted = before.withOpen(open -> open.counting(open.writes(), open.mergedRows() + mergedRows))
                    .periods();
            boolean merges = publish.mode() != LoadMode.ROLLBACK;
            return new Format10Periods(before.exactSinceMs, merges ? nowMs : before.lastMergeMs, counted);
        }
        Carryover carryover = Carryover.of(publish, engine.history());
        Format10Periods closed = before.withOpen(open -> open.between(open.startMs(), nowMs));
        Set<Long> kept = engine.generations().stream().map(GenerationInfo::id).collect(Collectors.toSet());
        List<Period> all = new ArrayList<>();
        for (Period each :
                carryover instanceof Carryover.KeepSince keep ? closed.splitAt(keep.fromMs()) : closed.periods) {
            Period period = each.restrictedTo(kept);
            boolean isCarried = period.isShownBy(from) && carryover.keepsWriteAt(period.startMs());
            boolean isSuperseded = publish.mode() == LoadMode.REPLACE && !period.isLackedBy(from);
            all.add(period.isLackedBy(to) && (isCarried || isSuperseded) ? period.receivedBy(to, isCarried) : period);
        }
        List<Period> bounded = compact(all, next.reachesBackToMs(), publish.keepsEntitiesDeleted());
        bounded.add(Period.open(to, nowMs));
        // An entity's delete records only the rows that were visible, so the target may lose others that the history
        // still has.
        boolean mayDeleteWrites =
                publish.mode() == LoadMode.ROLLBACK && !carryover.discards() && publish.keepsEntitiesDeleted();
        return new Format10Periods(before.exactSinceMs, mayDeleteWrites ? nowMs : before.lastMergeMs, bounded);
    }

    private List<Period> splitAt(long timeMs) {
        List<Period> split = new ArrayList<>();
        for (Period each : periods) {
            if (each.startMs() < timeMs && timeMs < each.endMs()) {
                Collections.addAll(split, each.between(each.startMs(), timeMs), each.between(timeMs, each.endMs()));
            } else {
                split.add(each);
            }
        }
        return split;
    }

    /**
     * Drops the periods that no generation shows, and combines those before the history that differ only in their counts.
     *
     * @param keepsSuperseded superseded periods stay while the history has their entity deletes; adjacent ones are joined
     */
    private static List<Period> compact(List<Period> closed, long historySinceMs, boolean keepsSuperseded) {
        Period superseded = null;
        Map<Period, Period> combined = new LinkedHashMap<>();
        for (Period each : closed) {
            if (each.isShown()) {
                Period period = each.endMs() <= historySinceMs ? each.between(0, 0) : each;
                combined.merge(
                        period.counting(0, 0),
                        period,
                        (one, other) ->
                                one.counting(one.writes() + other.writes(), one.mergedRows() + other.mergedRows()));
            } else if (keepsSuperseded && !each.shownBy().isEmpty() && each.endMs() > historySinceMs) {
                long startMs = each.startMs();
                if (superseded != null
                        && superseded.endMs() == startMs
                        && superseded.shownBy().equals(each.shownBy())) {
                    combined.remove(superseded);
                    startMs = superseded.startMs();
                }
                superseded = each.between(startMs, each.endMs()).counting(0, 0);
                combined.put(superseded, superseded);
            }
        }
        return new ArrayList<>(combined.values());
    }

    private Format10Periods withOpen(UnaryOperator<Period> change) {
        List<Period> next = new ArrayList<>(periods);
        next.add(change.apply(next.remove(next.size() - 1)));
        return new Format10Periods(exactSinceMs, lastMergeMs, next);
    }

    @Override
    public boolean isTracked() {
        return !periods.isEmpty();
    }

    @Override
    public long current() {
        return periods.get(periods.size() - 1).generation();
    }

    /** False if the current generation never received the write of that time, or a {@code replace} has superseded it. */
    boolean hasWriteAt(long timeMs, boolean evenIfSuperseded) {
        if (!isTracked() || timeMs < exactSinceMs) {
            return true;
        }
        for (int index = periods.size() - 1; index >= 0; index--) {
            Period period = periods.get(index);
            if (period.startMs() <= timeMs) {
                return timeMs < period.endMs()
                        && (evenIfSuperseded ? !period.isLackedBy(current()) : period.isShownBy(current()));
            }
        }
        return false;
    }

    @Override
    public byte[] encode() {
        int longs = 2
                + periods.stream()
                        .mapToInt(each -> 6 + 2 * each.shownBy().size())
                        .sum();
        ByteBuffer bytes =
                ByteBuffer.allocate(Long.BYTES * longs).putLong(exactSinceMs).putLong(lastMergeMs);
        for (Period each : periods) {
            bytes.putLong(each.generation()).putLong(each.startMs()).putLong(each.endMs());
            bytes.putLong(each.writes())
                    .putLong(each.mergedRows())
                    .putLong(each.shownBy().size());
            new TreeMap<>(each.shownBy())
                    .forEach((id, isShown) -> bytes.putLong(id).putLong(isShown ? 1 : 0));
        }
        return bytes.array();
    }

    /** The inverse of {@link #encode}. */
    static Format10Periods decode(byte[] stored) {
        ByteBuffer bytes = ByteBuffer.wrap(stored).position(2 * Long.BYTES);
        List<Period> periods = new ArrayList<>();
        while (bytes.hasRemaining()) {
            Period period = new Period(
                    bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong(), Map.of());
            for (long left = bytes.getLong(); left > 0; left--) {
                period = period.receivedBy(bytes.getLong(), bytes.getLong() != 0);
            }
            periods.add(period);
        }
        return new Format10Periods(bytes.getLong(0), bytes.getLong(Long.BYTES), periods);
    }
}
