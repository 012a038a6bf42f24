package dev.sluice.replica.engine;

import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.ServingPeriods.PublishResult;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.mutation.Change.Publish;
import java.util.List;

/**
 * An engine's metadata after a publish. Every engine stores all of it atomically with the publish's decree.
 *
 * @param loadId only increases. A publish with this id or a lower one is a repetition, and changes only the decree
 * @param epoch never decreases
 * @param generation the current generation. Only a {@code replace} or a rollback changes it
 * @param writesSinceSwitch the rows that clients and loads have added since {@code generation} became current
 * @param guardedWrites has the same last write as before. A publish changes only whether that write is superseded
 * @param history has no pin. If it records, its clock is later than every write before the publish
 * @param periods if they are tracked, the open period belongs to {@code generation}
 * @param order lists exactly the kept generations other than {@code generation}. A restart drops any unlisted one
 */
public record PublishedState(
        long loadId,
        long epoch,
        long generation,
        long writesSinceSwitch,
        GuardedWrites guardedWrites,
        WriteHistory history,
        ServingPeriods periods,
        ServingOrder order) {
    /**
     * Calculates the state after a publish that is no repetition. Does no I/O, and changes nothing.
     *
     * @param timeMs the mutation's timestamp
     * @param addedRows the rows of a {@code merge} or {@code behind} load; 0 in the other modes
     * @param keptWrites the number of client writes that the publish applies over the incoming rows
     */
    public static PublishedState after(
            EngineStatus before, Publish publish, long timeMs, long addedRows, long keptWrites) {
        GenerationInfo from = before.currentGeneration();
        long to = switch (publish.mode()) {
            case MERGE, BEHIND -> from.id();
            case REPLACE -> publish.loadId();
            case ROLLBACK -> publish.rollbackTo();
        };
        long countedRows = countsAddedRows(before, publish) ? addedRows : 0;
        WriteHistory history = before.history().after(publish, timeMs, before.lastWriteMs(), from.id(), to);
        List<Long> kept = before.generations().stream().map(GenerationInfo::id).toList();
        return new PublishedState(
                publish.loadId(),
                Math.max(before.epoch(), publish.epoch()),
                to,
                to == from.id() ? from.writes() + countedRows : 0,
                before.guardedWrites().after(publish, before.history()),
                history,
                ServingPeriods.after(publish, before, new PublishResult(history, to, countedRows, keptWrites)),
                before.servingOrder().after(publish, kept, from.id(), to));
    }

    /** The rows of a restore are the app's initial content, so they do not count as a change to it. */
    public static boolean countsAddedRows(EngineStatus before, Publish publish) {
        return !publish.isRestore() && (before.countsWrites() || publish.keepsLedger());
    }
}
