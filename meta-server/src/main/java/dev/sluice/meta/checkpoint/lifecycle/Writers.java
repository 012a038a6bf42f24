package dev.sluice.meta.checkpoint.lifecycle;

import dev.sluice.common.HostPort;
import dev.sluice.common.time.RateMeter;
import dev.sluice.meta.state.Configuration;
import dev.sluice.wire.internal.SavePhase;
import dev.sluice.wire.internal.SaveReport;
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
 * Which member writes each partition for a checkpoint, and how far it is. Decides and does nothing; nothing of it is recorded: a new
 * leader chooses the same ones, and hears from those that had to take over.
 */
public final class Writers {
    /** So often a partition is tried, each time by the next member, before the save fails. */
    static final int FAILURES_MAX = 4;

    private static final long MEASURED_MS = 1_000;

    private final long epoch;
    private final long standstillMs;
    private final Partition[] partitions;
    private final RateMeter rows = new RateMeter();
    private final RateMeter bytes = new RateMeter();
    private long measuredMs;
    private boolean isPaused;

    /** @param standstillMs who gets no further for so long is followed by the next */
    Writers(long epoch, int partitionCount, long standstillMs) {
        this.epoch = epoch;
        this.standstillMs = standstillMs;
        this.partitions = Stream.generate(Partition::new).limit(partitionCount).toArray(Partition[]::new);
    }

    /** One partition. */
    public final class Partition {
        private int attempt = 1;
        private int failures;
        private @Nullable HostPort writer;
        private @Nullable SaveReport last;
        private String digest = "";
        private String failure = "";
        private long movedAtMs;
        private RateMeter speed = new RateMeter();

        /** True for a writer whose store or disk hangs, or that has not even said that it waits. */
        private boolean stands(long nowMs) {
            return !isPaused
                    && nowMs - movedAtMs > standstillMs
                    && (last == null || last.getPhase() == SavePhase.WRITING);
        }

        public int attempt() {
            return attempt;
        }

        /** Who is to write it; null as long as no member lives. */
        @Nullable
        public HostPort writer() {
            return writer;
        }

        /** What the writer said last. */
        @Nullable
        public SaveReport last() {
            return last;
        }

        /** Of the manifest in the store; empty until all of the partition is there. */
        public String digest() {
            return digest;
        }

        /** Why it was tried again. */
        public String failure() {
            return failure;
        }

        /** Of keys and values; 0 while nothing is written. */
        public long bytesPerSecond() {
            return last != null && last.getPhase() == SavePhase.WRITING
                    ? (long) speed.perSecond().orElse(0)
                    : 0;
        }

        /** Since when it has got no further. */
        public long movedAtMs() {
            return movedAtMs;
        }
    }

    public Partition partition(int index) {
        return partitions[index];
    }

    public List<Partition> all() {
        return List.copyOf(Arrays.asList(partitions));
    }

    /** Hears a member; true if something may follow from it. */
    public boolean hear(int index, HostPort node, SaveReport report, long nowMs) {
        Partition partition = partitions[index];
        if (report.getEpoch() != epoch || !partition.digest.isEmpty()) {
            return false;
        }
        if (report.getPhase() == SavePhase.WRITTEN && report.getManifestDigest() != null) {
            // Whoever wrote it: all of it is there.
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
            partition.movedAtMs = nowMs;
        }
        partition.last = report;
        partition.speed.record(nowMs, (double) report.getBytesDone());
        if (nowMs - measuredMs >= MEASURED_MS) {
            measure(nowMs);
        }
        if (report.getPhase() != SavePhase.FAILED) {
            return false;
        }
        partition.failures++;
        partition.failure = node + ": " + report.getMessage();
        next(partition);
        return true;
    }

    private void measure(long nowMs) {
        measuredMs = nowMs;
        rows.record(nowMs, (double) sum(SaveReport::getRowsDone));
        bytes.record(nowMs, (double) sum(SaveReport::getBytesDone));
    }

    /** Of what the writers said last. */
    public long sum(ToLongFunction<SaveReport> figure) {
        return Arrays.stream(partitions)
                .flatMap(partition -> Stream.ofNullable(partition.last))
                .mapToLong(figure)
                .sum();
    }

    /** Of keys and values, over the last seconds. */
    public long bytesPerSecond() {
        return isPaused ? 0 : (long) bytes.perSecond().orElse(0);
    }

    /** Empty while nothing moves, or not every writer has said how much it has. */
    public OptionalLong secondsLeft() {
        boolean isKnown = Arrays.stream(partitions).allMatch(partition -> partition.last != null);
        return isKnown && !isPaused ? rows.secondsUntil((double) sum(SaveReport::getRowsTotal)) : OptionalLong.empty();
    }

    /** Writing stands still, or goes on. What is written stays; what was on its way begins anew. */
    void pause(boolean isToStand, long nowMs) {
        isPaused = isToStand;
        for (Partition partition : partitions) {
            if (partition.digest.isEmpty()) {
                partition.last = null;
                partition.movedAtMs = nowMs;
                partition.speed = new RateMeter();
            }
        }
    }

    /** Chooses a writer where there is none, or it is no live member any more; returns those partitions. */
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
                            && !partition.stands(nowMs))) {
                continue;
            }
            if (writer != null) {
                if (partition.stands(nowMs)) {
                    partition.failures++;
                    partition.failure = writer + ": got no further for " + standstillMs / 60_000 + " minutes";
                }
                next(partition);
            }
            partition.writer = candidate(configuration, isLive, index + partition.attempt);
            partition.movedAtMs = nowMs;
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

    /** A secondary, so that the primary is left to its readers; it only where no other lives. */
    private static @Nullable HostPort candidate(Configuration configuration, Predicate<HostPort> isLive, int turn) {
        List<HostPort> live =
                configuration.secondaries().stream().filter(isLive).sorted().toList();
        if (!live.isEmpty()) {
            return live.get(turn % live.size());
        }
        HostPort primary = configuration.primary();
        return primary != null && isLive.test(primary) ? primary : null;
    }

    /** The digests of all manifests, once all are there. */
    Optional<List<String>> written() {
        List<String> digests = Arrays.stream(partitions).map(Partition::digest).toList();
        return digests.contains("") ? Optional.empty() : Optional.of(digests);
    }

    /** Why the save has failed, if it has. */
    Optional<String> failure() {
        for (int index = 0; index < partitions.length; index++) {
            if (partitions[index].failures >= FAILURES_MAX) {
                return Optional.of("partition " + index + " failed " + FAILURES_MAX + " times, last on "
                        + partitions[index].failure);
            }
        }
        return Optional.empty();
    }
}
