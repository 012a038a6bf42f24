package dev.sluice.meta.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.load.LoadSource;
import dev.sluice.bulkload.load.app.AppPhase.Ended;
import dev.sluice.bulkload.load.app.LoadChange.ManifestsPinned;
import dev.sluice.bulkload.load.app.LoadChange.Moved;
import dev.sluice.bulkload.load.app.ManifestPin;
import dev.sluice.common.ErrorCode;
import dev.sluice.meta.state.AppRecord.AppCreated;
import dev.sluice.meta.state.AppRecord.AppEnvsChanged;
import dev.sluice.meta.state.CheckpointRecord.CheckpointEnded;
import dev.sluice.meta.state.CheckpointRecord.CheckpointStarted;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.ClusterRecord.FormatRaised;
import dev.sluice.meta.state.LoadRecord.LoadChanged;
import dev.sluice.meta.state.LoadRecord.LoadStarted;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.internal.CheckpointOrder;
import dev.sluice.wire.internal.LoadedSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** S1.5: which parents the writers of an incremental checkpoint are told to reuse files from. */
final class CheckpointParentsTest {
    private static final int USERS = 1;
    private static final LoadedSet LOADED = new LoadedSet("/sets", "c", "users", "digest");

    private MetaState state = MetaState.EMPTY.replay(List.of(
            new FormatRaised(5), new AppCreated(USERS, "users", "pegasus", 1, 1, new TreeMap<>(), true, false, 1)));

    private void replay(MetaRecord... records) {
        state = state.replay(List.of(records));
    }

    private void load(long id, String provider, String verify, BulkLoadStatus result) {
        LoadSource source = new LoadSource(provider, "/sets", "c", "users");
        replay(
                new LoadStarted(new LoadPlan(id, USERS, source, 0, 0, verify, 1, 0, 0, null, null)),
                new LoadChanged(USERS, id, new ManifestsPinned(List.of(new ManifestPin("digest", 1, 1, true)))),
                new LoadChanged(USERS, id, new Moved(new Ended(result, new LoadError(ErrorCode.ERR_OK, ""), id))));
    }

    private static CheckpointRun begun(long epoch) {
        return CheckpointRun.begun(USERS, epoch, "s3", "/b", "/b/" + epoch + "/users", "users", epoch);
    }

    private CheckpointOrder order(CheckpointRun save) {
        return CheckpointParents.addTo(new CheckpointOrder(), state, save, 0);
    }

    private CheckpointOrder next() {
        return order(CheckpointParents.choose(state, begun(100)));
    }

    @Test
    void aLoadCountsUntilACheckpointHasItsRows() {
        replay(new FormatRaised(6));
        load(10, "s3", "full", BulkLoadStatus.BLS_SUCCEED);
        assertThat(next()).isEqualTo(new CheckpointOrder().setLoaded(LOADED));
        assertThat(order(begun(100))).as("a full one").isEqualTo(new CheckpointOrder());

        replay(new CheckpointStarted(begun(20)), new CheckpointEnded(USERS, 20, 21, "", 0, 0));
        assertThat(next()).isEqualTo(new CheckpointOrder().setParentEpoch(20));

        load(30, "s3", "full", BulkLoadStatus.BLS_SUCCEED);
        assertThat(next()).isEqualTo(new CheckpointOrder().setParentEpoch(20).setLoaded(LOADED));
    }

    @ParameterizedTest
    @CsvSource({"other, full, BLS_SUCCEED", "s3, size, BLS_SUCCEED", "s3, full, BLS_FAILED"})
    void onlyALoadFromTheSameStoreThatPassedAllChecksCounts(String provider, String verify, BulkLoadStatus result) {
        replay(new FormatRaised(6));
        load(10, provider, verify, result);

        assertThat(next()).isEqualTo(new CheckpointOrder());
    }

    @Test
    void tombstonesAreOrderedOnlyInFormatSevenAndForAppsThatAllowLoadsBehind() {
        replay(new FormatRaised(6), allowBehind("true"));
        assertThat(next().isWithTombstones()).isFalse();

        replay(new FormatRaised(7));
        assertThat(next().isWithTombstones()).isTrue();

        replay(allowBehind("false"));
        assertThat(next().isWithTombstones()).isFalse();
    }

    private static MetaRecord allowBehind(String value) {
        return new AppEnvsChanged(USERS, new TreeMap<>(Map.of("rocksdb.allow_ingest_behind", value)), List.of());
    }

    @Test
    void aClusterThatWritesFormatVersionFiveCanRecordTheStart() {
        load(10, "s3", "full", BulkLoadStatus.BLS_SUCCEED);

        assertThat(new CheckpointStarted(CheckpointParents.choose(state, begun(100))).since())
                .isEqualTo(5);
    }
}
