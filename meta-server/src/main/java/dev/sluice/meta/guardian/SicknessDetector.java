package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.Sickness.Condition;
import dev.sluice.wire.internal.Beat;
import dev.sluice.wire.internal.DiskHealth;
import dev.sluice.wire.internal.internalConstants;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides from the heartbeats which disks and servers are sick. It reads no clock and does no I/O.
 *
 * <p>A disk or process is <em>slow</em> once it has been above a floor, and several times worse than the median of the other servers, for
 * {@link #SLOW_MS}. It is <em>evicted</em> if few servers are above the floor, no other server is barred, and no transfer explains its
 * latency. Whatever was hung or evicted is <em>barred</em> from joining partitions until it has been fast for {@link #READMIT_MS}. Each
 * relapse doubles that time.
 */
public final class SicknessDetector {

    static final long SLOW_MS = 15_000;
    /** How long the replicas of an evicted disk wait for their replacements. */
    static final long REPLACE_MS = 15_000;

    static final long READMIT_MS = 30_000;
    private static final int DOUBLINGS_MAX = 6;
    private static final long RELAPSE_MS = 3_600_000;
    private static final int PAUSED_PERCENT_MIN = 20;
    private static final int SLOWER_TIMES = 5;
    /** One server in this many, and at least one, may be above the floor. More suggest a common cause, such as the workload. */
    private static final int SERVERS_PER_SLOW_ONE = 10;
    /** Caps one step, so that a pause of the leader is no evidence. */
    private static final long STEP_MS_MAX = 1_000;

    private static final String PROCESS = "";

    private final Map<HostPort, Map<String, History>> histories = new TreeMap<>();

    /** The history of one disk or process. */
    private static final class History {
        private long slowMs;
        private long fastMs;
        /** Negative unless it is evicted. */
        private long evictedMs = -1;

        private boolean isBarred;
        private int bars;

        private void bar() {
            bars += isBarred ? 0 : 1;
            isBarred = true;
        }

        private long readmitMs() {
            return READMIT_MS << Math.min(bars - 1, DOUBLINGS_MAX);
        }

        private void advance(long stepMs, long value, long floor, long ofOthers, boolean isHung, boolean mayEvict) {
            // Halving both limits keeps a borderline case from changing back and forth.
            long measured = isBarred || slowMs >= SLOW_MS ? 2 * value : value;
            boolean isSlow = !isHung && measured >= floor && ofOthers >= 0 && measured >= SLOWER_TIMES * ofOthers;
            slowMs = isSlow ? slowMs + stepMs : 0;
            fastMs = isSlow || isHung ? 0 : fastMs + stepMs;
            if (slowMs < SLOW_MS) {
                evictedMs = -1;
            } else if (evictedMs >= 0 || mayEvict) {
                evictedMs = evictedMs < 0 ? 0 : evictedMs + stepMs;
            }
            if (isHung || evictedMs >= 0) {
                bar();
            } else if (isBarred && fastMs >= readmitMs()) {
                isBarred = false;
            } else if (fastMs >= RELAPSE_MS) {
                bars = 0;
            }
        }
    }

    /** Takes over what an earlier leader has barred. */
    public void restore(HostPort node, List<String> barred) {
        barred.forEach(directory -> history(node, directory).bar());
    }

    public void forget(HostPort node) {
        histories.remove(node);
    }

    /**
     * Advances by the elapsed time, and returns the verdict on each server.
     *
     * @param beats the latest heartbeat of every server that is not dead and reports its health
     */
    public Map<HostPort, NodeHealth> advance(long elapsedMs, Map<HostPort, Beat> beats) {
        Round round = new Round(Math.min(elapsedMs, STEP_MS_MAX), beats);
        Map<HostPort, NodeHealth> verdicts = new TreeMap<>();
        beats.forEach((node, beat) -> verdicts.put(node, round.judge(node, beat)));
        return verdicts;
    }

    private History history(HostPort node, String directory) {
        return histories.computeIfAbsent(node, any -> new TreeMap<>()).computeIfAbsent(directory, any -> new History());
    }

    private static long worstLatency(Beat beat) {
        return beat.getDisks().stream()
                .mapToLong(DiskHealth::getLatencyMicros)
                .max()
                .orElse(0);
    }

    /** The lower median of the sorted values without one occurrence of {@code own}; -1 if there is no other. */
    private static long medianOfOthers(long[] sorted, long own) {
        if (sorted.length < 2) {
            return -1;
        }
        int middle = (sorted.length - 2) / 2;
        return own <= sorted[middle] ? sorted[middle + 1] : sorted[middle];
    }

    /** One call of {@link #advance}. */
    private final class Round {
        private final long stepMs;
        private final long[] latencies;
        private final long[] pauses;
        private final boolean areFewSlow;
        private final Set<HostPort> barredServers = new HashSet<>();

        Round(long stepMs, Map<HostPort, Beat> beats) {
            this.stepMs = stepMs;
            latencies = beats.values().stream()
                    .mapToLong(SicknessDetector::worstLatency)
                    .sorted()
                    .toArray();
            pauses = beats.values().stream()
                    .mapToLong(Beat::getPausedPercent)
                    .sorted()
                    .toArray();
            long slow = beats.values().stream()
                    .filter(beat -> worstLatency(beat) >= internalConstants.SLOW_WRITE_MICROS
                            || beat.getPausedPercent() >= PAUSED_PERCENT_MIN)
                    .count();
            areFewSlow = slow <= Math.max(1, beats.size() / SERVERS_PER_SLOW_ONE);
            beats.forEach((node, beat) -> {
                Map<String, History> known = histories.computeIfAbsent(node, any -> new TreeMap<>());
                known.keySet()
                        .removeIf(path -> !path.equals(PROCESS)
                                && beat.getDisks().stream()
                                        .noneMatch(disk -> disk.getPath().equals(path)));
                if (known.values().stream().anyMatch(history -> history.isBarred)) {
                    barredServers.add(node);
                }
            });
        }

        NodeHealth judge(HostPort node, Beat beat) {
            boolean mayEvict = areFewSlow && barredServers.stream().allMatch(node::equals);
            List<Sickness> found = new ArrayList<>();
            History process = judgeProcess(node, beat, mayEvict, found);
            Map<Gpid, Long> waitsMs = new HashMap<>();
            boolean areAllBarred = true;
            for (DiskHealth disk : beat.getDisks()) {
                Set<Gpid> replicas = disk.isSetReplicas()
                        ? disk.getReplicas().stream().map(Gpid::parse).collect(Collectors.toSet())
                        : Set.of();
                if (disk.getLongestWaitMs() >= internalConstants.STALLED_WRITE_MS) {
                    replicas.forEach(gpid -> waitsMs.put(gpid, disk.getLongestWaitMs()));
                }
                areAllBarred &= judgeDisk(
                                node, disk, medianOfOthers(latencies, worstLatency(beat)), replicas, mayEvict, found)
                        .isBarred;
            }
            if (found.stream().anyMatch(Sickness::isBarred)) {
                barredServers.add(node);
            }
            return new NodeHealth(found, waitsMs, areAllBarred || process.isBarred);
        }

        private History judgeProcess(HostPort node, Beat beat, boolean mayEvict, List<Sickness> found) {
            History history = history(node, PROCESS);
            long ofOthers = medianOfOthers(pauses, beat.getPausedPercent());
            boolean isBusy = beat.getDisks().stream().anyMatch(DiskHealth::isReceivesTransfers);
            history.advance(stepMs, beat.getPausedPercent(), PAUSED_PERCENT_MIN, ofOthers, false, mayEvict && !isBusy);
            if (history.slowMs >= SLOW_MS || history.isBarred) {
                found.add(slow(
                        node,
                        PROCESS,
                        history,
                        Set.of(),
                        isBusy,
                        "the process is paused " + beat.getPausedPercent() + " % of the time, other servers "
                                + Math.max(0, ofOthers) + " %"));
            }
            return history;
        }

        private History judgeDisk(
                HostPort node,
                DiskHealth disk,
                long ofOthers,
                Set<Gpid> replicas,
                boolean mayEvict,
                List<Sickness> found) {
            History history = history(node, disk.getPath());
            boolean isHung = disk.getWaitMs() >= internalConstants.HUNG_WRITE_MS;
            history.advance(
                    stepMs,
                    disk.getLatencyMicros(),
                    internalConstants.SLOW_WRITE_MICROS,
                    ofOthers,
                    isHung,
                    mayEvict && !disk.isReceivesTransfers());
            if (isHung) {
                found.add(new Sickness(
                        node,
                        disk.getPath(),
                        Condition.HUNG,
                        true,
                        true,
                        replicas,
                        "a write has been blocked for " + disk.getWaitMs() / 1000
                                + " s; partitions continue without this disk if they have another member"));
            } else if (disk.isSetError() && history.evictedMs < 0) {
                found.add(new Sickness(
                        node, disk.getPath(), Condition.FAILING, history.isBarred, false, replicas, disk.getError()));
            } else if (history.slowMs >= SLOW_MS || history.isBarred) {
                found.add(slow(
                        node,
                        disk.getPath(),
                        history,
                        replicas,
                        disk.isReceivesTransfers(),
                        "a write takes " + disk.getLatencyMicros() / 1000 + " ms, on other servers "
                                + Math.max(0, ofOthers) / 1000 + " ms"));
            }
            return history;
        }

        private Sickness slow(
                HostPort node, String directory, History history, Set<Gpid> replicas, boolean isBusy, String numbers) {
            Condition condition;
            String consequence;
            if (history.evictedMs >= 0) {
                condition = Condition.EVICTED;
                consequence = "it is slow, so its replicas leave the partitions that have enough other members";
            } else if (history.slowMs >= SLOW_MS) {
                condition = Condition.SLOW;
                consequence = "its replicas stay, because "
                        + (isBusy
                                ? "a load or a learner is writing to it"
                                : "other servers are slow or recovering too");
            } else {
                condition = Condition.RECOVERING;
                consequence = "it was slow or hung, and joins partitions again after " + history.readmitMs() / 1000
                        + " s at normal speed";
            }
            return new Sickness(
                    node,
                    directory,
                    condition,
                    history.isBarred,
                    history.evictedMs >= REPLACE_MS,
                    replicas,
                    numbers + "; " + consequence);
        }
    }
}
