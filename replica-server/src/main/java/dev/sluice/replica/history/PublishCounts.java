package dev.sluice.replica.history;

import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.WriteOutcome;
import java.util.List;

/**
 * The numbers in a report such as "the load kept 4 client writes". They have no influence on the rows that are served.
 *
 * @param kept the entries of the write history that the publish applied
 * @param dropped the writes and merged rows that it dropped; for a merge, the writes that it may have overwritten
 */
record PublishCounts(long kept, Changes dropped) {
    static final PublishCounts NONE = new PublishCounts(0, Changes.NONE);

    /** Within one generation, only a merge without an as-of time can overwrite the writes that were served before. */
    static PublishCounts withinGeneration(LoadMode mode, Carryover carryover, Changes served, long kept) {
        boolean mayOverwrite = mode == LoadMode.MERGE && carryover.discards();
        return new PublishCounts(kept, mayOverwrite ? served.withMergedRows(0) : Changes.NONE);
    }

    /**
     * A switch drops the rows that were merged into the outgoing generation, and the writes that the incoming one lacks.
     * A {@code replace} does not report the writes that the outgoing export contains: the next export should have them too.
     *
     * @param decided the periods, with their fates after the switch
     */
    static PublishCounts ofSwitch(GenerationSwitch change, List<Period> decided, Changes served, long kept) {
        Changes lost = Period.sum(
                decided, each -> change.targetLacks(each) && (change.isRollback() || each.isAppliedIn(change.from())));
        return new PublishCounts(kept, lost.withMergedRows(served.mergedRows()));
    }

    WriteOutcome toWire() {
        return new WriteOutcome(kept, dropped.writes(), dropped.hasUncountedWrites(), dropped.mergedRows());
    }
}
