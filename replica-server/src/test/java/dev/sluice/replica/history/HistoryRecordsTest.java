package dev.sluice.replica.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.rows.DeletionMark;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.replica.mutation.Change.HistoryMark;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** B.30: which times the write history covers, and what its entries mean. */
final class HistoryRecordsTest {
    private static final HistoryMark START = HistoryMark.start(0);

    @Test
    void aPinStopsTrimsUntilItsPublishAndCannotPrecedeTheHistory() {
        WriteHistory history = WriteHistory.NONE.after(START, 1_000);
        assertThat(history.reaches(1_000)).isFalse();
        assertThat(history.after(new HistoryMark(true, 0, 7, 1_000), 2_000).isPinnedFor(7))
                .isFalse();

        history = history.after(new HistoryMark(true, 9_000, 7, 2_000), 10_000);
        assertThat(history.sinceMs()).isEqualTo(2_000);
        assertThat(history.isPinnedFor(7)).isTrue();
        assertThat(history.after(new Publish(7, LoadMode.MERGE, 1, ""), 11_000, 0, 0, 0)
                        .pinLoadId())
                .isZero();
    }

    @Test
    void theHistoryOfARestoredAppBeginsWithItsRestore() {
        WriteHistory history = WriteHistory.NONE.after(new HistoryMark(true, 1_000, 0, 0), 5_000);
        assertThat(history.sinceMs()).isEqualTo(1_000);
        assertThat(history.after(new Publish(7, LoadMode.REPLACE, 1, "").asRestore(), 6_000, 0, 0, 7)
                        .sinceMs())
                .isEqualTo(6_000);
    }

    @Test
    void aHistoryClaimsNoTimeThatItDidNotRecord() {
        assertThat(WriteHistory.NONE.reaches(1_000)).isFalse();
        assertThat(WriteHistory.NONE.after(HistoryMark.start(1_001), 1_000).reaches(1_000))
                .isFalse();
    }

    @Test
    void theWritesOfOneMillisecondKeepTheirOrder() {
        assertThat(List.of(
                        RecordedWrite.sequenceOf(1, 0),
                        RecordedWrite.sequenceOf(1, 1_000_000),
                        RecordedWrite.sequenceOf(2, 0)))
                .isSorted()
                .doesNotHaveDuplicates();
    }

    @Test
    void noRowOfAClientIsTakenForAnExpire() {
        byte[] key = PartitionStory.key("a");
        RowChange marker = EntityExpiry.marker(key, 50, PartitionStory.at(1));
        byte[] data = new byte[4];

        assertThat(List.of(
                        new RowChange(key, marker.value()),
                        new RowChange(marker.key(), data),
                        new RowChange(marker.key(), StoredValue.of(DeletionMark.EXPIRY, 0, data)),
                        new RowChange(
                                marker.key(),
                                StoredValue.of(50, EntityExpiry.timetagOfMarker(PartitionStory.at(1)), data))))
                .noneMatch(EntityExpiry::isMarker);
    }

    /** B.31: a merged app checkpoint has overwritten the write with another value, whose timetag happens to be the same. */
    @Test
    void aMergeThatExtendsAnExpiryChangesNoValue() {
        long timetag = EntityExpiry.inheritedTimetag(0, false, new byte[0]);
        RowChange served = PartitionStory.row("a=merged/50", timetag);
        RecordedWrite write =
                new RecordedWrite(PartitionStory.row("a=written/50", timetag), PartitionStory.at(1), 1, true);
        KeepRule merge = new KeepRule(
                (from, end) -> PartitionStory.row("a=x/60", 0),
                (from, end) -> served,
                true,
                write.timeMs(),
                0,
                timeMs -> true);

        assertThat(merge.ofWrittenKey(write, new EntityOperationLog(PartitionStory.key("")), marker -> false)
                        .value())
                .isEqualTo(served.value());
    }

    @Test
    void aPublishWithoutAHistoryDoesNotTurnTheClockBack() {
        assertThat(new PartitionStory(FormatVersions.NEWEST)
                        .play("stop, 0: replace")
                        .status()
                        .history()
                        .clockMs())
                .isGreaterThan(PartitionStory.at(1));
    }
}
