package dev.sluice.replica.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.load.RollbackTarget;
import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.history.ServingPeriods;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.history.WriteLedger;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Publishes load 9 at time 300. Before, generation 5 has replaced generation 0, and has taken 3 writes until time 200. */
final class PublishedStateTest {
    private List<GenerationInfo> generations = List.of(new GenerationInfo(0, false, 0), new GenerationInfo(5, true, 3));
    private WriteHistory history =
            WriteHistory.NONE.after(HistoryMark.start(0), 100).afterWrites(200);

    @ParameterizedTest
    @EnumSource(names = {"MERGE", "BEHIND"})
    void addedRowsCountAsWritesOfTheSameGeneration(LoadMode mode) {
        PublishedState next = after(load(mode).keepingLedger(), 10, 0);

        assertThat(next.generation()).isEqualTo(5);
        assertThat(next.writesSinceSwitch()).isEqualTo(13);
        assertThat(((WriteLedger) next.periods()).served().mergedRows()).isEqualTo(10);
        assertThat(next.order().replacedBy()).isEqualTo(Map.of(0L, 5L));
    }

    @Test
    void aReplaceStartsAGenerationAndSupersedesTheWrites() {
        PublishedState next = after(load(LoadMode.REPLACE).keepingLedger(), 0, 0);

        assertThat(next.generation()).isEqualTo(9);
        assertThat(next.periods().current()).isEqualTo(9);
        assertThat(next.writesSinceSwitch()).isZero();
        assertThat(next.order().replacedBy()).isEqualTo(Map.of(0L, 5L, 5L, 9L));
        assertThat(next.guardedWrites()).isEqualTo(new GuardedWrites(200, 9));
    }

    @Test
    void aPinKeepsTheWritesAndIsReleased() {
        history = history.after(HistoryMark.pin(9, 150), 250);

        PublishedState next = after(load(LoadMode.REPLACE).keepingLedger(), 0, 2);

        assertThat(next.guardedWrites().areServed()).isTrue();
        assertThat(((WriteLedger) next.periods()).lastOutcome().getKept()).isEqualTo(2);
        assertThat(next.history().pinLoadId()).isZero();
        assertThat(next.history().clockMs()).isEqualTo(300);
    }

    @Test
    void aRollbackServesAnOldGenerationUnderANewLoadId() {
        PublishedState next = after(rollbackTo(0), 0, 0);

        assertThat(next.loadId()).isEqualTo(9);
        assertThat(next.generation()).isZero();
        assertThat(next.writesSinceSwitch()).isZero();
        assertThat(next.order().replacedBy()).isEqualTo(Map.of(5L, 9L));
    }

    @Test
    void aRollbackToTheCurrentGenerationKeepsItsWriteCount() {
        assertThat(after(rollbackTo(5), 0, 0).writesSinceSwitch()).isEqualTo(3);
    }

    @Test
    void theFirstGenerationCountsRowsOnlyForALedgerAndNeverForARestore() {
        generations = List.of(new GenerationInfo(0, true, 0));
        Publish merge = load(LoadMode.MERGE);

        assertThat(after(merge, 10, 0).writesSinceSwitch()).isZero();
        assertThat(after(merge.keepingLedger(), 10, 0).writesSinceSwitch()).isEqualTo(10);
        assertThat(after(merge.keepingLedger().asRestore(), 10, 0).writesSinceSwitch())
                .isZero();
    }

    @Test
    void evenAMergeForgetsDroppedGenerations() {
        generations = List.of(new GenerationInfo(5, true, 3));

        assertThat(after(load(LoadMode.MERGE), 10, 0).order()).isEqualTo(ServingOrder.EMPTY);
    }

    @Test
    void theEpochNeverDecreases() {
        assertThat(after(new Publish(9, LoadMode.MERGE, 49, ""), 0, 0).epoch()).isEqualTo(50);
        assertThat(after(new Publish(9, LoadMode.MERGE, 51, ""), 0, 0).epoch()).isEqualTo(51);
    }

    private static Publish load(LoadMode mode) {
        return new Publish(9, mode, 60, "");
    }

    private static Publish rollbackTo(long generation) {
        return new Publish(9, LoadMode.ROLLBACK, 60, new RollbackTarget(generation).encode());
    }

    private PublishedState after(Publish publish, long addedRows, long keptWrites) {
        Status before = new Status(
                1,
                1,
                5,
                50,
                200,
                new GuardedWrites(200, 0),
                history,
                ServingPeriods.none(),
                generations,
                new ServingOrder(Map.of(0L, 5L)));
        return PublishedState.after(before, publish, 300, addedRows, keptWrites);
    }

    private record Status(
            long appliedDecree,
            long durableDecree,
            long publishedLoadId,
            long epoch,
            long lastWriteMs,
            GuardedWrites guardedWrites,
            WriteHistory history,
            ServingPeriods servingPeriods,
            List<GenerationInfo> generations,
            ServingOrder servingOrder)
            implements EngineStatus {}
}
