package dev.sluice.replica.history;

import dev.sluice.bulkload.load.KeepWrites;
import dev.sluice.common.FormatFeature;

/** Checks a rollback by the rules of formats up to 10, whose history cannot bring back a write that a load has overwritten. */
final class Format10RollbackCheck {
    private static final long NOTHING_TO_KEEP = Long.MAX_VALUE;

    private Format10RollbackCheck() {}

    static RollbackCheck of(HistoryStatus engine, Format10Periods periods, long target) {
        long current = periods.current();
        long writes = 0;
        long mergedRows = 0;
        long fromMs = NOTHING_TO_KEEP;
        boolean isAmbiguous = false;
        boolean skipsWrites = false;
        for (Format10Periods.Period each : periods.periods().stream()
                .filter(Format10Periods.Period::isShown)
                .toList()) {
            boolean hasChanges =
                    each.writes() + each.mergedRows() > 0 || each.isOpen() || each.startMs() < periods.exactSinceMs();
            if (each.isShownBy(current) && each.isLackedBy(target)) {
                boolean isOwn = each.generation() == current;
                writes += each.writes();
                mergedRows += isOwn ? each.mergedRows() : 0;
                fromMs = hasChanges ? Math.min(fromMs, each.startMs()) : fromMs;
                // A write that a merge has overwritten would mask the target's own write of that key in the history.
                isAmbiguous |= each.mergedRows() > 0;
            } else if (!each.isLackedBy(target)) {
                // The history has the newer write of a key, but the rollback would have to put the older one over it.
                isAmbiguous |= hasChanges && fromMs != NOTHING_TO_KEEP;
            } else if (!each.isLackedBy(current)) {
                // The current set may hold the results of these writes, but they are no longer visible as writes.
                skipsWrites |= each.writes() > 0;
            }
        }
        WriteHistory history = engine.history();
        String refusal = null;
        if (mergedRows > 0) {
            refusal = untilUpgrade("rows or deletes were merged into the current generation");
        } else if (!history.isRecording()) {
            refusal = untilUpgrade("the app has no write history");
        } else if (!history.reaches(fromMs)) {
            refusal = KeepWrites.describeShortHistoryOfRollback(history.sinceMs());
        } else if (skipsWrites) {
            refusal = untilUpgrade("generation " + target + " lacks writes that a later replace has superseded");
        } else if (isAmbiguous) {
            refusal = untilUpgrade("the write history cannot tell which writes generation " + target + " needs");
        }
        return new RollbackCheck(writes, mergedRows, false, fromMs, refusal);
    }

    private static String untilUpgrade(String cause) {
        return "the rollback cannot keep writes before format version " + FormatFeature.WRITE_LEDGER.since()
                + ", because " + cause + ": finish the upgrade (see cluster_info), or roll back with --hide-writes";
    }
}
