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
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * B.30: a load keeps every client write since its as-of time, or changes nothing. The write history must therefore
 * never claim a time for which it may lack a write. Times are in milliseconds.
 */
final class HistoryRecordsTest {
    private static final long LOAD = 7;

    @Test
    void aPartitionThatRecordsNothingCanKeepNoWrites() {
        assertThat(WriteHistory.NONE.reaches(1_000)).isFalse();
    }

    /** A client may have written earlier in that millisecond. The load would lose that write, so it must be refused. */
    @Test
    void aLoadCannotKeepTheWritesOfTheMillisecondInWhichTheHistoryBegan() {
        WriteHistory history = startedAt(1_000);
        assertThat(history.reaches(1_000)).isFalse();

        history = history.after(HistoryMark.pin(LOAD, 1_000), 2_000);

        assertThat(history.isPinnedFor(LOAD)).isFalse();
    }

    /** The last write was at 999, so a history that starts at 5,000 lacks nothing since 1,000. */
    @Test
    void aNewHistoryReachesBackToJustAfterTheLastWrite() {
        assertThat(startedAfterWriteAt(999, 5_000).sinceMs()).isEqualTo(1_000);
    }

    @Test
    void aNewHistoryDoesNotClaimTheLastUnrecordedWrite() {
        assertThat(startedAfterWriteAt(1_000, 1_000).reaches(1_000)).isFalse();
    }

    /** The writes before 9,000 are due to be trimmed, but a slow load as of 2,000 still needs them for its publish. */
    @Test
    void aRunningLoadProtectsItsWritesFromTrimsUntilItsPublish() {
        HistoryMark trimWhileLoading = new HistoryMark(true, 9_000, LOAD, 2_000);

        WriteHistory history = startedAt(1_000).after(trimWhileLoading, 10_000);
        assertThat(history.sinceMs()).isEqualTo(2_000);
        assertThat(history.isPinnedFor(LOAD)).isTrue();

        history = history.after(new Publish(LOAD, LoadMode.MERGE, 1, ""), 11_000, 0, 0, 0);
        assertThat(history.pinLoadId()).isZero();
    }

    /** The restored rows contain writes that this history never saw. A load as of an earlier time would lose them. */
    @Test
    void theHistoryOfARestoredAppBeginsWithItsRestore() {
        Publish restore = new Publish(LOAD, LoadMode.REPLACE, 1, "").asRestore();

        WriteHistory history = startedAfterWriteAt(999, 5_000).after(restore, 6_000, 0, 0, LOAD);

        assertThat(history.sinceMs()).isEqualTo(6_000);
    }

    /**
     * The history stops at second 1, and a primary whose clock shows second 0 then publishes a load. Times tell which
     * writes came before a publish, so the publish must still count as later.
     */
    @Test
    void aPublishWithoutAHistoryDoesNotTurnTheClockBack() {
        PartitionStory partition = new PartitionStory(FormatVersions.NEWEST).play("stop, 0: replace");

        assertThat(partition.status().history().clockMs()).isGreaterThan(PartitionStory.at(1));
    }

    /** Kept writes apply in their original order, which their times cannot tell within one millisecond. */
    @Test
    void theWritesOfOneMillisecondKeepTheirOrder() {
        long firstOfALargeBatch = RecordedWrite.sequenceOf(1, 0);
        long lastOfThatBatch = RecordedWrite.sequenceOf(1, 1_000_000);
        long firstOfTheNextBatch = RecordedWrite.sequenceOf(2, 0);

        assertThat(lastOfThatBatch).isStrictlyBetween(firstOfALargeBatch, firstOfTheNextBatch);
    }

    /**
     * The history records an {@code EXPIRE} as a marker row. If a client's row passed for one, a load would drop that
     * row and expire its entity. A marker must therefore match in its key, its timetag and its expiry time.
     */
    @Test
    void noRowOfAClientIsTakenForAnExpire() {
        byte[] key = PartitionStory.key("a");
        RowChange marker = EntityExpiry.marker(key, 50, PartitionStory.at(1));
        long markerTimetag = EntityExpiry.timetagOfMarker(PartitionStory.at(1));
        byte[] data = new byte[4];

        RowChange otherKey = new RowChange(key, marker.value());
        RowChange noHeader = new RowChange(marker.key(), data);
        RowChange otherTimetag = new RowChange(marker.key(), StoredValue.of(DeletionMark.EXPIRY, 0, data));
        RowChange otherExpiry = new RowChange(marker.key(), StoredValue.of(50, markerTimetag, data));

        assertThat(List.of(otherKey, noHeader, otherTimetag, otherExpiry)).noneMatch(EntityExpiry::isMarker);
    }

    /**
     * B.31: a client writes a field, and a merged app checkpoint overwrites it with a value that happens to have the
     * same timetag. The next merge has a later expiry for the field. It may extend the life of the client's value only
     * while that value is served: now, it would bring the overwritten value back.
     */
    @Test
    void aMergeThatExtendsAnExpiryDoesNotReviveAnOverwrittenValue() {
        long timetag = EntityExpiry.inheritedTimetag(0, false, new byte[0]);
        RecordedWrite write =
                new RecordedWrite(PartitionStory.row("a=written/50", timetag), PartitionStory.at(1), 1, true);
        RowChange served = PartitionStory.row("a=merged/50", timetag);
        RowChange incoming = PartitionStory.row("a=x/60", 0);
        KeepRule merge =
                new KeepRule((from, end) -> incoming, (from, end) -> served, true, write.timeMs(), 0, timeMs -> true);

        RowChange result = merge.ofWrittenKey(write, new EntityOperationLog(PartitionStory.key("")), marker -> false);

        assertThat(result.value()).isEqualTo(served.value());
    }

    /** B.31: a set without TTLs ends the inherited expiry of a kept field, but a merge only if it has the field's entity. */
    @ParameterizedTest
    @CsvSource({
        "false, a=written/50, true,  a=written",
        "false, a=written,    true,  a=written",
        "true,  a=written,    true,  a=written",
        "true,  a=written,    false, a=written/50"
    })
    void aSetWithoutTtlsEndsTheExpiryOnlyOfItsOwnEntities(
            boolean isMerge, String written, boolean hasEntity, String expected) {
        long timetag = EntityExpiry.inheritedTimetag(0, false, new byte[0]);
        RecordedWrite write = new RecordedWrite(PartitionStory.row(written, timetag), PartitionStory.at(1), 1, true);
        RowChange served = PartitionStory.row("a=written/50", timetag);
        StoredRows incoming = new StoredRows() {
            @Override
            public @Nullable RowChange first(byte[] from, byte[] end) {
                return hasEntity ? PartitionStory.row("a=x", 0) : null;
            }

            @Override
            public boolean mayExpire() {
                return false;
            }
        };
        KeepRule rule = new KeepRule(incoming, (from, end) -> served, isMerge, write.timeMs(), 0, timeMs -> true);

        RowChange result = rule.ofWrittenKey(write, new EntityOperationLog(PartitionStory.key("")), marker -> false);

        assertThat(result.value())
                .isEqualTo(PartitionStory.row(expected, timetag).value());
    }

    /** Starts without knowing when the partition was last written. */
    private static WriteHistory startedAt(long nowMs) {
        return WriteHistory.NONE.after(HistoryMark.start(0), nowMs);
    }

    private static WriteHistory startedAfterWriteAt(long lastWriteMs, long nowMs) {
        return WriteHistory.NONE.after(HistoryMark.start(lastWriteMs + 1), nowMs);
    }
}
