package dev.sluice.meta.checkpoint.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.Configuration;
import dev.sluice.wire.internal.CheckpointPhase;
import dev.sluice.wire.internal.CheckpointReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WritersTest {
    private static final long EPOCH = 7;
    private static final long STANDSTILL_MS = 600_000;
    private static final HostPort A = new HostPort("127.0.0.1", 1);
    private static final HostPort B = new HostPort("127.0.0.1", 2);
    private static final HostPort C = new HostPort("127.0.0.1", 3);

    private final ActiveCheckpoint checkpoint = new ActiveCheckpoint(
            CheckpointRun.begun(1, EPOCH, "local", "/backups", "/backups", "users", 0), 1, STANDSTILL_MS, 0);
    private final Writers writers = checkpoint.writers();
    private long nowMs = 1_000_000;

    private static Configuration members(HostPort primary, HostPort... secondaries) {
        return new Configuration(new Gpid(1, 0), new Ballot(3), primary, List.of(secondaries));
    }

    private @Nullable HostPort choose(Configuration configuration, HostPort... live) {
        writers.choose(List.of(configuration), Set.of(live)::contains, nowMs);
        return writers.partition(0).writer();
    }

    private CheckpointReport report(CheckpointPhase phase) {
        return new CheckpointReport()
                .setEpoch(EPOCH)
                .setAttempt(writers.partition(0).attempt())
                .setPhase(phase)
                .setManifestDigest("digest")
                .setMessage("its disk is full");
    }

    @Test
    void primaryWritesOnlyIfNoSecondaryIsAlive() {
        assertThat(choose(members(A, B), A, B)).isEqualTo(B);
        assertThat(choose(members(A, B), A)).isEqualTo(A);
        assertThat(choose(members(A, B))).isNull();
    }

    @Test
    void aWriterStaysAsLongAsItIsALiveMember() {
        HostPort first = Objects.requireNonNull(choose(members(A, B, C), A, B, C));
        assertThat(writers.choose(List.of(members(A, B, C)), node -> true, nowMs))
                .isEmpty();
        assertThat(choose(members(first, A), A, first)).isEqualTo(first);
        assertThat(choose(members(A), A, first)).isEqualTo(A);
    }

    @Test
    void failedWriterIsReplacedUpToTheFailureLimit() {
        Configuration all = members(A, B, C);
        HostPort before = Objects.requireNonNull(choose(all, A, B, C));
        for (int failures = 1; failures <= Writers.FAILURES_MAX; failures++) {
            assertThat(writers.failure()).isEmpty();
            assertThat(writers.onReport(0, before, report(CheckpointPhase.FAILED), nowMs))
                    .isTrue();
            HostPort next = Objects.requireNonNull(choose(all, A, B, C));
            assertThat(next).isNotEqualTo(before).isNotEqualTo(A);
            before = next;
        }
        assertThat(writers.failure().orElseThrow()).contains("partition 0", "its disk is full");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheLastTwoAttemptsWaitForAMarkerThatWasWritten(boolean isWritten) {
        checkpoint.on(isWritten ? new RunEvent.MarkerWritten() : new RunEvent.MarkerFailed("denied"), nowMs);
        List<Boolean> waits = new ArrayList<>();

        while (writers.failure().isEmpty()) {
            HostPort writer = Objects.requireNonNull(choose(members(A, B, C), A, B, C));
            waits.add(checkpoint.waitsForMarker(0));
            writers.onReport(0, writer, report(CheckpointPhase.FAILED), nowMs);
        }

        assertThat(waits).containsExactly(false, false, isWritten, isWritten);
    }

    @Test
    void stalledWriterIsReplaced() {
        Configuration all = members(A, B, C);
        HostPort first = Objects.requireNonNull(choose(all, A, B, C));
        nowMs += STANDSTILL_MS;
        writers.onReport(0, first, report(CheckpointPhase.WRITING).setBytesDone(1), nowMs);
        nowMs += STANDSTILL_MS;
        assertThat(choose(all, A, B, C)).isEqualTo(first);
        writers.onReport(0, first, report(CheckpointPhase.WRITING).setBytesDone(1), nowMs);
        nowMs++;
        assertThat(choose(all, A, B, C)).isNotEqualTo(first);
    }

    /** A store may copy for long what has not changed, before the first row. */
    @Test
    void reusingFilesCountsAsProgress() {
        Configuration all = members(A, B, C);
        HostPort writer = Objects.requireNonNull(choose(all, A, B, C));
        for (int files = 1; files < 4; files++) {
            writers.onReport(0, writer, report(CheckpointPhase.WRITING).setBytesTakenOver(files), nowMs);
            nowMs += STANDSTILL_MS;
            assertThat(choose(all, A, B, C)).isEqualTo(writer);
        }
    }

    @Test
    void oldFailureDoesNotAffectTheNextAttempt() {
        HostPort writer = Objects.requireNonNull(choose(members(A, B), A, B));
        CheckpointReport failed = report(CheckpointPhase.FAILED);
        writers.onReport(0, writer, failed, nowMs);
        choose(members(A, B), A, B);
        assertThat(writers.onReport(0, writer, failed, nowMs)).isFalse();
    }

    /** A leader that is new may have chosen another one than the leader before. */
    @Test
    void resultOfAnyMemberIsAccepted() {
        choose(members(A, B), A, B);
        assertThat(writers.written()).isEmpty();
        assertThat(writers.onReport(0, C, report(CheckpointPhase.WRITTEN).setAttempt(9), nowMs))
                .isTrue();
        assertThat(writers.written()).contains(List.of("digest"));
        assertThat(writers.choose(List.of(members(A, B)), node -> false, nowMs)).isEmpty();
    }

    /** Who is not to write is not to blame either, and goes on with the same writer. */
    @Test
    void writerIsNotReplacedWhilePaused() {
        HostPort writer = choose(members(A, B, C), A, B, C);
        writers.onReport(
                0,
                Objects.requireNonNull(writer),
                report(CheckpointPhase.WRITING).setRowsDone(5),
                nowMs);
        writers.pause(true, nowMs);
        nowMs += 2 * STANDSTILL_MS;
        assertThat(choose(members(A, B, C), A, B, C)).isEqualTo(writer);
        assertThat(writers.sum(CheckpointReport::getRowsDone)).isZero();
        writers.pause(false, nowMs);
        assertThat(choose(members(A, B, C), A, B, C)).isEqualTo(writer);
        nowMs += STANDSTILL_MS + 1;
        assertThat(choose(members(A, B, C), A, B, C)).isNotEqualTo(writer);
    }

    @Test
    void remainingTimeIsEstimatedFromRecentRowRate() {
        HostPort writer = Objects.requireNonNull(choose(members(A, B), A, B));
        assertThat(writers.secondsLeft()).isEmpty();
        for (int second = 0; second <= 4; second++) {
            CheckpointReport report = report(CheckpointPhase.WRITING)
                    .setRowsDone(10L * second)
                    .setRowsTotal(100)
                    .setBytesDone(1_000L * second);
            writers.onReport(0, writer, report, nowMs + 1_000L * second);
        }
        assertThat(writers.bytesPerSecond()).isEqualTo(1_000);
        assertThat(writers.secondsLeft()).hasValue(6);
        assertThat(writers.partition(0).bytesPerSecond()).isEqualTo(1_000);
    }
}
