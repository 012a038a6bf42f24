package dev.sluice.replica.history;

import dev.sluice.replica.history.Period.Fate;
import dev.sluice.wire.bulkload.LoadMode;

/**
 * A {@code replace} or rollback that makes another generation current, and the rule for what becomes of earlier writes.
 *
 * @param from the generation that was current
 * @param to the generation that becomes current
 */
record GenerationSwitch(LoadMode mode, long from, long to, Carryover carryover) {
    boolean isRollback() {
        return mode == LoadMode.ROLLBACK;
    }

    /** Gives a period its fate in the generation that becomes current. Its writes must not span an as-of time. */
    Period assignFate(Period period) {
        return isRollback() ? afterRollback(period) : afterReplace(period);
    }

    private Period afterReplace(Period period) {
        Fate before = period.fates().get(from);
        if (before == null) {
            return period; // a rollback has hidden these writes, and they stay hidden
        }
        if (carryover.discards()) {
            return period.withFate(to, Fate.DISCARDED);
        }
        if (!period.countsFor(from)) {
            return period.withFate(to, before); // a discarded write stays discarded
        }
        boolean followsExport = carryover.keepsWriteAt(period.changes().lastWriteMs());
        return period.withFate(to, followsExport ? Fate.APPLIED : Fate.IN_EXPORT);
    }

    /** The target still has the writes that it had when it was last served. It can only gain those that it lacks. */
    private Period afterRollback(Period period) {
        return targetLacks(period) && !carryover.discards() ? period.withFate(to, Fate.APPLIED) : period;
    }

    /** True if the outgoing generation has the period's writes, and the incoming generation does not. */
    boolean targetLacks(Period period) {
        return period.countsFor(from) && !period.mayCountFor(to);
    }
}
