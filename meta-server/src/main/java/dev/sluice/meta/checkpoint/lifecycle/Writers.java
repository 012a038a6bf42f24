package dev.sluice.meta.checkpoint.lifecycle;

import dev.sluice.common.HostPort;
import dev.sluice.common.time.RateMeter;
import dev.sluice.meta.state.Configuration;
import dev.sluice.wire.internal.CheckpointPhase;
import dev.sluice.wire.internal.CheckpointReport;
import dev.sluice.wire.internal.WriteTally;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the member that writes each partition of an app checkpoint, and tracks its progress. Does no I/O and is not journaled:
 * a new leader makes the same initial choices, and learns of replacement writers from their reports.
 */
public final class Writers {
    /** The failed attempts of one partition after which the checkpoint fails. Each attempt uses the next member. */
    static final int FAILURES_MAX = 4;

    private static final long MEASURED_MS = 1_000;

    private final long epoch;
    private final long standstillMs;
    private final Partition[] partitions;
    private final RateMeter rows = new RateMeter();
    private final RateMeter bytes = new RateMeter();
    private long measuredMs;
    private boolean isPaused;

    /** @param standstillMs how long a writer may make no progress before it is replaced */
    Writers(long epoch, int partitionCount, long standstillMs) {
        this.epoch = epoch;
        this.standstillMs = standstillMs;
        this.partitions = Stream.generate(Partition::new).limit(partitionCount).toArray(Partition[]::new);
    }

    /** The writer and the progress of one partition. */
    public final class Partition {
        private int attempt = 1;
        private int failures;
        private @Nullable HostPort writer;
        private @Nullable CheckpointReport last;
        private String digest = "";
        private String failure = "";
        private long lastProgressAtMs;
        private RateMeter speed = new RateMeter();

        /** True for a writer whose store or disk hangs, or that has sent no report at all. */
        private boolean isStalled(long nowMs) {
            return !isPaused
                    && nowMs - lastProgressAtMs > standstillMs
                    && (last == null || last.getPhase() == CheckpointPhase.WRITING);
        }

        public int attempt() {
            return attempt;
        }

        boolean hasTwoAttemptsAtMost() {
            return failures >= FAILURES_MAX - 2;
        }

        /** The member assigned to write the partition; null while no member is alive. */
        @Nullable
        public HostPort writer() {
            return writer;
        }

        /** The writer's latest report. */
        @Nullable
        public CheckpointReport last() {
            return last;
        }

        /** The digest of the manifest in the store; empty until the partition is completely written. */
        public String digest() {
            return digest;
        }

        /** The reason for the last failed attempt; empty if none has failed. */
        public String failure() {
            return failure;
        }

        /** The write rate, in bytes of keys and values; 0 unless the writer is writing. */
        public long bytesPerSecond() {
            return last != null && last.getPhase() == CheckpointPhase.WRITING
                    ? (long) speed.perSecond().orElse(0)
                    : 0;
        }

        /** The time of the last progress. */
        public long lastProgressAtMs() {
            return lastProgressAtMs;
        }
    }

    public Partition partition(int index) {
        return partitions[index];
    }

    public List<Partition> all() {
        return List.copyOf(Arrays.asList(partitions));
    }

    /** The tallies in the writers' last reports, for the partitions that have one. */
    public List<WriteTally> tallies() {
        return Arrays.stream(partitions)
                .flatMap(partition -> Optional.ofNullable(partition.last).map(CheckpointReport::getTally).stream())
                .toList();
    }

    /** Processes a member's report. Returns true if the partition was completed or its attempt failed. */
    public boolean onReport(int index, HostPort node, CheckpointReport report, long nowMs) {
        Partition partition = partitions[index];
        if (report.getEpoch() != epoch || !partition.digest.isEmpty()) {
            return false;
        }
        if (report.getPhase() == CheckpointPhase.WRITTEN && report.getManifestDigest() != null) {
            // Accept a completed partition from any member, not only from the assigned writer.
            partition.digest = report.getManifestDigest();
            partition.writer = node;
            partition.last = report;
            measure(nowMs);
            return true;
        }
        if (!node.equals(partition.writer) || report.getAttempt() != partition.attempt) {
            return false;
        }
        if (partition.last == null
                || report.getPhase() != partition.last.getPhase()
                || report.getBytesDone() > partition.last.getBytesDone()
                || report.getBytesTakenOver() > partition.last.getBytesTakenOver()) {
            partition.lastProgressAtMs = nowMs;
        }
        partition.last = report;
        partition.speed.record(nowMs, (double) report.getBytesDone());
        if (nowMs - measuredMs >= MEASURED_MS) {
            measure(nowMs);
        }
        if (report.getPhase() != CheckpointPhase.FAILED) {
            return false;
        }
        partition.failures++;
        partition.failure = node + ": " + report.getMessage();
        next(partition);
        return true;
    }

    private void measure(long nowMs) {
        measuredMs = nowMs;
        rows.record(nowMs, (double) sum(CheckpointReport::getRowsDone));
        bytes.record(nowMs, (double) sum(CheckpointReport::getBytesDone));
    }

    /** Sums a figure over the writers' latest reports. */
    public long sum(ToLongFunction<CheckpointReport> figure) {
        return Arrays.stream(partitions)
                .flatMap(partition -> Stream.ofNullable(partition.last))
                .mapToLong(figure)
                .sum();
    }

    /** The total write rate over the last few seconds, in bytes of keys and values. */
    public long bytesPerSecond() {
        return isPaused ? 0 : (long) bytes.perSecond().orElse(0);
    }

    /** The estimated time left; empty while there is no progress, or until every writer has reported its total. */
    public OptionalLong secondsLeft() {
        boolean isKnown = Arrays.stream(partitions).allMatch(partition -> partition.last != null);
        return isKnown && !isPaused
                ? rows.secondsUntil((double) sum(CheckpointReport::getRowsTotal))
                : OptionalLong.empty();
    }

    /** Pauses or resumes writing. Completed partitions are kept; unfinished partitions start over. */
    void pause(boolean isToStand, long nowMs) {
        isPaused = isToStand;
        for (Partition partition : partitions) {
            if (partition.digest.isEmpty()) {
                partition.last = null;
                partition.lastProgressAtMs = nowMs;
                partition.speed = new RateMeter();
            }
        }
    }

    /** Assigns a writer to each partition whose writer is missing, stalled or no longer a live member. Returns those partitions. */
    List<Integer> choose(List<Configuration> configurations, Predicate<HostPort> isLive, long nowMs) {
        List<Integer> changed = new ArrayList<>();
        for (int index = 0; index < partitions.length; index++) {
            Partition partition = partitions[index];
            Configuration configuration = configurations.get(index);
            HostPort writer = partition.writer;
            if (!partition.digest.isEmpty()
                    || (writer != null
                            && configuration.hasMember(writer)
                            && isLive.test(writer)
                            && !partition.isStalled(nowMs))) {
                continue;
            }
            if (writer != null) {
                if (partition.isStalled(nowMs)) {
                    partition.failures++;
                    partition.failure = writer + ": made no progress for " + standstillMs / 60_000 + " minutes";
                }
                next(partition);
            }
            partition.writer = candidate(configuration, isLive, index + partition.attempt);
            partition.lastProgressAtMs = nowMs;
            if (partition.writer != null || writer != null) {
                changed.add(index);
            }
        }
        return changed;
    }

    private static void next(Partition partition) {
        partition.attempt++;
        partition.writer = null;
        partition.last = null;
        partition.speed = new RateMeter();
    }

    /** Prefers a secondary, to keep the primary free for reads. Returns the primary only if no secondary is alive. */
    private static @Nullable HostPort candidate(Configuration configuration, Predicate<HostPort> isLive, int turn) {
        List<HostPort> live =
                configuration.secondaries().stream().filter(isLive).sorted().toList();
        if (!live.isEmpty()) {
            return live.get(turn % live.size());
        }
        HostPort primary = configuration.primary();
        return primary != null && isLive.test(primary) ? primary : null;
    }

    /** The digests of all manifests, once all partitions are written. */
    Optional<List<String>> written() {
        List<String> digests = Arrays.stream(partitions).map(Partition::digest).toList();
        return digests.contains("") ? Optional.empty() : Optional.of(digests);
    }

    /** The reason why the checkpoint has failed, if it has. */
    Optional<String> failure() {
        for (int index = 0; index < partitions.length; index++) {
            if (partitions[index].failures >= FAILURES_MAX) {
                return Optional.of("partition " + index + " failed " + FAILURES_MAX + " times, most recently on "
                        + partitions[index].failure);
            }
        }
        return Optional.empty();
    }
}
