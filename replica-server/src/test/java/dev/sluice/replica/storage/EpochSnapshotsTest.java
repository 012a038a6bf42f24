package dev.sluice.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EpochSnapshotsTest {
    private static final long MARKS = 5_000;

    private final Engine engine =
            new InMemoryEngineFactory(new CrashableFileSystem(), path -> List.of()).open(Path.of("/engine"));
    private final VirtualTime time = new VirtualTime();
    private final EpochSnapshots snapshots = new EpochSnapshots(time);
    private int opened;

    @AfterEach
    void everySnapshotIsReleased() throws InterruptedException {
        snapshots.clear();
        engine.close();
        assertThat(engine.awaitClosed(0)).isTrue();
    }

    @Test
    void aLearnerOpensNoSnapshotOfAPastEpochUnlessItIsKept() {
        snapshots.onLeaderUpdate(MARKS - 1, Set.of(70L));

        LongStream.rangeClosed(1, MARKS).forEach(epoch -> snapshots.onLearned(epoch, this::open));

        assertThat(readable()).containsExactly(70L, MARKS - 1, MARKS);
        assertThat(opened).isEqualTo(3);
    }

    /** The committed epoch stays behind while another partition is down. */
    @Test
    void aLearnerHoldsOnlyTheNewestOfTheEpochsAfterTheCommittedOne() {
        snapshots.onLeaderUpdate(10, Set.of());

        LongStream.rangeClosed(1, MARKS).forEach(epoch -> snapshots.onLearned(epoch, this::open));

        assertThat(readable()).containsExactly(10L, MARKS);
    }

    @Test
    void aMemberHoldsALimitedNumberOfSnapshots() {
        snapshots.onLeaderUpdate(10, Set.of(70L));

        LongStream.rangeClosed(1, MARKS).forEach(epoch -> snapshots.onEnded(epoch, this::open));

        assertThat(readable()).hasSize(EpochSnapshots.SNAPSHOTS_MAX).contains(10L, 70L, MARKS - 900, MARKS);
    }

    @Test
    void aKeptSnapshotStaysUntilItsCopyIsStored() {
        LongStream.rangeClosed(1, 3).forEach(epoch -> snapshots.onEnded(epoch, this::open));
        snapshots.onKept(Set.of(1L, 2L), Set.of(2L));

        time.advance(EpochSnapshots.UNWANTED_MS_MAX);
        snapshots.onTick();

        assertThat(readable()).containsExactly(1L);
    }

    @Test
    void readersOfTheCommittedEpochKeepItAndTheNewestOne() {
        snapshots.setHoldsCommitted(true);
        LongStream.rangeClosed(1, 3).forEach(epoch -> snapshots.onEnded(epoch, this::open));
        snapshots.onCommitted(1);

        time.advance(EpochSnapshots.UNWANTED_MS_MAX);
        snapshots.onTick();

        assertThat(readable()).containsExactly(1L, 3L);
    }

    @Test
    void aSubstituteServesUntilALaterEpochIsCommitted() {
        snapshots.onEnded(1, this::open);
        snapshots.takeSubstitute(1, this::open);
        snapshots.onEnded(2, this::open);

        snapshots.onCommitted(1);
        assertThat(snapshots.findCommitted()).isNotNull().isNotSameAs(snapshots.find(1));
        snapshots.onCommitted(2);
        assertThat(snapshots.findCommitted()).isSameAs(snapshots.find(2));
    }

    private EngineSnapshot open() {
        opened++;
        return engine.reader().snapshot();
    }

    private List<Long> readable() {
        return LongStream.rangeClosed(1, MARKS)
                .filter(epoch -> snapshots.find(epoch) != null)
                .boxed()
                .toList();
    }
}
