package dev.sluice.replica.history;

import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import java.util.List;

/**
 * Records which generations have which client writes and merged rows. An engine begins with {@link Format10Periods},
 * and its first mark or publish of format version 11 turns them into a {@link WriteLedger}.
 *
 * <p>The periods are computed from mutations alone, so replicas agree on every generation that they both keep. Only
 * the counts for reports may differ.
 */
public sealed interface ServingPeriods permits WriteLedger, Format10Periods {
    /** The periods of a new engine. */
    static ServingPeriods none() {
        return new Format10Periods(0, 0, List.of());
    }

    /** The periods to store with a mark; called before the mark is applied, with the history after it. */
    static ServingPeriods after(HistoryMark mark, HistoryStatus engine, WriteHistory next) {
        return mark.keepsLedger() || engine.servingPeriods() instanceof WriteLedger
                ? WriteLedger.of(engine).afterMark(next)
                : Format10Periods.after(mark, engine);
    }

    /** The periods to store with a publish; called before the publish is applied. */
    static ServingPeriods after(Publish publish, HistoryStatus engine, PublishResult result) {
        return publish.keepsLedger() || engine.servingPeriods() instanceof WriteLedger
                ? WriteLedger.of(engine).afterPublish(publish, engine, result)
                : Format10Periods.after(publish, engine, result.history(), result.generation(), result.mergedRows());
    }

    /**
     * What a publish has done.
     *
     * @param history the history after it
     * @param generation the current generation after it
     * @param mergedRows the rows that it added to the current generation
     * @param keptWrites the entries of the history that it applied
     */
    record PublishResult(WriteHistory history, long generation, long mergedRows, long keptWrites) {}

    /** True if the current generation serves {@link GuardedWrites}. */
    static boolean servesGuardedWrites(HistoryStatus engine) {
        if (engine.guardedWrites().lastMs() == 0) {
            return false;
        }
        return engine.servingPeriods() instanceof WriteLedger
                ? WriteLedger.of(engine).served().lastGuardedMs() > 0
                : engine.guardedWrites().areServed();
    }

    /**
     * The time to store as the engine's last write time. With a ledger, it is never behind the history's clock, because the two are
     * compared.
     */
    default long writeTimeMs(long mutationTimeMs, WriteHistory history) {
        return this instanceof WriteLedger ? Math.max(mutationTimeMs, history.clockMs()) : mutationTimeMs;
    }

    /** False until the first mutation of format version 8. Until then, nothing is stored. */
    boolean isTracked();

    /** The current generation; only if the periods are tracked. */
    long current();

    /** The stored form. */
    byte[] encode();

    /** The inverse of {@link #encode}. */
    static ServingPeriods decode(byte[] stored) {
        return LedgerCodec.isLedger(stored) ? LedgerCodec.decode(stored) : Format10Periods.decode(stored);
    }
}
