package dev.sluice.bulkload.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.LoadGoal;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadOrderTest {
    private static final HostPort SELF = new HostPort("n1", 1);

    /** A replica may defer the MD5 check only if some member runs the full checks. */
    @ParameterizedTest
    @CsvSource({
        "full,     n1, full,     true",
        "full,     n2, size,     true",
        "full,     ,   full,     true",
        "checksum, n1, checksum, false",
        "checksum, n2, checksum, false",
        "size,     n2, size,     false",
        "size,     ,   size,     false"
    })
    void aReplicaChecksWhatNoOtherDoes(
            String verify, @Nullable String verifier, String verifyHere, boolean isCheckedInFull) {
        HostPort named = verifier == null ? null : new HostPort(verifier, 1);
        LoadOrder order = new LoadOrder(
                5,
                LoadGoal.DOWNLOAD,
                "p",
                "0",
                "3",
                LoadMode.MERGE.getValue(),
                0,
                1,
                verify,
                named,
                0,
                true,
                KeepFrom.UNSPECIFIED,
                List.of());

        LoadOrder own = order.forMember(SELF);

        assertThat(own.verify()).isEqualTo(verifyHere);
        assertThat(own.isCheckedInFull()).isEqualTo(isCheckedInFull);
    }

    /** B.3, B.30. The code -1 is {@code --keep-writes}, -2 is {@code --discard-writes}, and 200 is an as-of time. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # mode   | code | goal     | keeps writes | blocks guarded writes | may fail
            REPLACE  | 0    | DOWNLOAD | false        | true                  | true
            REPLACE  | 0    | PAUSE    | false        | true                  | true
            REPLACE  | 0    | PUBLISH  | false        | true                  | false
            REPLACE  | 0    | CLEAN_UP | false        | false                 | false
            REPLACE  | -2   | DOWNLOAD | false        | false                 | false
            REPLACE  | 200  | DOWNLOAD | true         | false                 | true
            MERGE    | 0    | DOWNLOAD | false        | false                 | false
            MERGE    | 200  | PUBLISH  | true         | false                 | false
            ROLLBACK | -1   | DOWNLOAD | true         | false                 | true
            """)
    void writesAreKeptOnRequestAndGuardedWithoutOne(
            LoadMode mode, long code, LoadGoal goal, boolean keeps, boolean blocks, boolean mayFail) {
        KeepFrom keep = code > 0 ? KeepFrom.asOf(code) : new KeepFrom(code);
        LoadOrder order = new LoadOrder(
                        5, goal, "p", "0", "3", mode.getValue(), 0, 1, "full", null, 0, true, keep, List.of())
                .awaitingTurn()
                .forMember(SELF);

        assertThat(order)
                .extracting(LoadOrder::keepsWrites, LoadOrder::discardsWritesImplicitly, LoadOrder::mayFailForWrites)
                .containsExactly(keeps, blocks, mayFail);
        assertThat(order.keepFrom().asOfMs()).isEqualTo(code == 200 ? OptionalLong.of(200) : OptionalLong.empty());
        assertThat(order.isRollback() && order.rollbackTo() == 3).isEqualTo(mode == LoadMode.ROLLBACK);
    }

    /** B.1: a member that joins during the publish still downloads, but can no longer fail the load. */
    @ParameterizedTest
    @CsvSource({
        "DOWNLOAD, true, true, false",
        "PUBLISH, true, false, true",
        "PAUSE, false, false, false",
        "CLEAN_UP, false, false, false"
    })
    void aPublishNeedsTheFilesToo(LoadGoal goal, boolean downloads, boolean canFail, boolean publishes) {
        assertThat(LoadOrder.cleanUp(5).withGoal(goal))
                .extracting(LoadOrder::wantsStaged, LoadOrder::isStaging, LoadOrder::isToPublish)
                .containsExactly(downloads, canFail, publishes);
    }

    /** S4.5. */
    @ParameterizedTest
    @CsvSource({"4, true", "5, false", "6, false", "0, false"})
    void onlyTheCleanupOfAnEarlierLoadIsStale(long loadId, boolean isStale) {
        assertThat(LoadOrder.cleanUp(loadId).isOlderThan(5)).isEqualTo(isStale);
    }
}
