package dev.sluice.replica.history;

import dev.sluice.replica.history.Period.Fate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Derives the first {@link WriteLedger} of an engine from what formats up to 10 have recorded. */
final class Format10Upgrade {
    private Format10Upgrade() {}

    static WriteLedger toLedger(HistoryStatus engine, Format10Periods stored) {
        Format10Periods old = stored.upToNow(engine);
        WriteHistory history = engine.history();
        long current = old.current();
        long switchMs = old.periods().get(old.periods().size() - 1).startMs();
        // Format 10 does not distinguish writes that an export contains from discarded writes. A discard can be proven
        // only for the last publish.
        boolean hasDiscardedAll = engine.publishedLoadId() == current && history.completeSinceMs() >= switchMs;
        // The time of a recorded write can be that of an earlier mark.
        long lastWriteMs = Math.max(engine.lastWriteMs(), history.isRecording() ? history.clockMs() : 0);
        List<Period> periods = new ArrayList<>();
        long firstMs = old.periods().get(0).startMs();
        if (firstMs > 1) {
            // Formats 8 and 9 have forgotten the periods that no generation showed.
            Map<Long, Boolean> shownByNone = new HashMap<>();
            engine.generations().forEach(each -> shownByNone.put(each.id(), false));
            Changes unknown = Changes.uncountedUntil(Math.min(engine.lastWriteMs(), firstMs - 1));
            periods.add(new Period(Period.DROPPED, 0, firstMs, unknown, fates(shownByNone, current, hasDiscardedAll)));
        }
        for (Format10Periods.Period each : old.periods()) {
            boolean isCounted = stored.isTracked()
                    && each.isShown()
                    && each.startMs() >= old.exactSinceMs()
                    && (each.generation() != 0 || each.writes() > 0);
            boolean hasWrites = isCounted
                    ? each.writes() > 0
                    : each.writes() > 0
                            || old.exactSinceMs() > 0
                            || engine.lastWriteMs() >= Math.max(1, each.startMs());
            // A period that precedes the history has no times.
            long endMs = each.endMs() > 1 ? each.endMs() : history.reachesBackToMs();
            long lastMs = hasWrites ? Math.max(1, Math.min(lastWriteMs, endMs - 1)) : 0;
            long guardedMs = engine.guardedWrites().lastMs();
            boolean mayBeGuarded =
                    guardedMs >= each.startMs() && (engine.guardedWrites().areServed() || !each.isShownBy(current));
            Changes changes = new Changes(
                    each.writes(),
                    hasWrites && !isCounted,
                    lastMs,
                    mayBeGuarded ? Math.min(guardedMs, lastMs) : 0,
                    each.mergedRows());
            Period period = new Period(
                    each.generation(),
                    each.startMs(),
                    each.endMs(),
                    changes,
                    fates(each.shownBy(), current, hasDiscardedAll));
            periods.addAll(withFormat7Part(period, Math.min(old.exactSinceMs(), history.completeSinceMs())));
        }
        Map<Long, Long> servedUntilMs = new HashMap<>();
        engine.generations().forEach(each -> servedUntilMs.put(each.id(), switchMs));
        return new WriteLedger(periods, servedUntilMs, PublishCounts.NONE);
    }

    /** Format 7 knows only that the current generation has the writes since some time. The fate of earlier ones is unknown. */
    private static List<Period> withFormat7Part(Period period, long knownSinceMs) {
        if (period.startMs() >= knownSinceMs || !period.changes().hasWrites()) {
            return List.of(period);
        }
        Map<Long, Fate> unknown = new HashMap<>(period.fates());
        unknown.replaceAll((id, fate) -> Fate.UNKNOWN);
        if (period.endMs() <= knownSinceMs) {
            return List.of(
                    new Period(period.generation(), period.startMs(), period.endMs(), period.changes(), unknown));
        }
        Changes earlier = Changes.uncountedUntil(knownSinceMs - 1);
        return List.of(
                new Period(period.generation(), period.startMs(), knownSinceMs, earlier, unknown),
                period.startingAt(knownSinceMs));
    }

    private static Map<Long, Fate> fates(Map<Long, Boolean> shownBy, long current, boolean hasDiscardedAll) {
        Map<Long, Fate> fates = new HashMap<>();
        shownBy.forEach((id, isShown) -> fates.put(
                id, isShown ? Fate.APPLIED : id == current && hasDiscardedAll ? Fate.DISCARDED : Fate.UNKNOWN));
        return fates;
    }
}
