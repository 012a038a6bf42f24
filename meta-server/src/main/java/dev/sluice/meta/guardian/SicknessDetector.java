package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.Sickness.Condition;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.internal.Beat;
import dev.sluice.wire.internal.DiskHealth;
import dev.sluice.wire.internal.ReadHealth;
import dev.sluice.wire.internal.internalConstants;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the heartbeats which disks and servers are sick. It reads no clock and does no I/O.
 *
 * <p>A disk or process is <em>slow</em> once it has been above a floor, and several times worse than the median of the other servers, for
 * {@link #SLOW_MS}. It is <em>evicted</em> if few servers are above the floor, no other server is barred, and no transfer explains its
 * latency. Whatever was hung or evicted is <em>barred</em> from joining partitions until it has been fast for {@link #READMIT_MS}. Each
 * relapse doubles that time.
 *
 * <p>For example, a disk whose median write takes 60 ms is slow if the other servers take 2 ms, but not if they take 20 ms. The floor of
 * test reads rises while the disk is busy with reads. One pause of a process, of any length, is neither a hang nor slowness. A replica that
 * moves between the disks of a server counts as a transfer for both disks.
 *
 * <p>The limits on the number of slow servers and on transfers do not apply to bad links. Still, only one server at a time is evicted for
 * its links. A second one is reported as unreachable and its primaries hand over, but its replicas stay until they are replaced.
 */
public final class SicknessDetector {

    static final long SLOW_MS = 15_000;
    static final long UNREACHABLE_MS = 6_000;
    /** Shorter than that, so that it is known by the time of the verdict which links pass no data. */
    private static final long CUT_MS = 3_000;

    /** By then, a hung disk or a cut link has its verdict. */
    static final long EXAMINED_MS = 10_000;

    /** How many heartbeats show that a server works. The first ones can be sent just after a hung write has begun. */
    private static final int GOOD_BEATS_MIN = 3;

    /** How long the replicas of an evicted disk wait for their replacements. */
    static final long REPLACE_MS = 15_000;

    static final long READMIT_MS = 30_000;
    private static final int DOUBLINGS_MAX = 6;
    private static final long RELAPSE_MS = 3_600_000;
    private static final int PAUSED_PERCENT_MIN = 20;
    static final int SLOWER_TIMES = 5;
    /** One server in this many, and at least one, may be above the floor. More suggest a common cause, such as the workload. */
    private static final int SERVERS_PER_SLOW_ONE = 10;
    /** Caps one step, so that a pause of the leader is no evidence. */
    private static final long STEP_MS_MAX = 1_000;

    /** Reads that take less are never slow. */
    private static final long READ_FLOOR_MICROS = 100_000;
    /** A test read may queue behind every other read, so each one raises the floor by two seeks of a hard disk. */
    private static final long READ_FLOOR_MICROS_PER_READER = 20_000;

    private static final long READ_FLOOR_MICROS_MAX = 400_000;
    /** The read latency of a process that is paused this much says nothing about its disks. */
    private static final int STARVED_PERCENT = 50;

    private static final ReadHealth UNMEASURED = new ReadHealth();
    private static final String PROCESS = "";

    private final Map<HostPort, Map<String, History>> histories = new TreeMap<>();

    private final Supplier<Map<HostPort, Integer>> countNeeded;

    /** As of the start of the current link trouble, because its own timeouts remove members at either end. Null without such trouble. */
    private @Nullable Map<HostPort, Integer> neededBy;

    /** Creates a detector that knows no partitions. */
    public SicknessDetector() {
        this(Map::of);
    }

    /** Creates a detector that prefers to blame the servers which the partitions of the current state can spare. */
    public SicknessDetector(Supplier<MetaState> state, int minReplicaCount) {
        this(() -> SickMembers.countNeeded(state.get(), minReplicaCount));
    }

    private SicknessDetector(Supplier<Map<HostPort, Integer>> countNeeded) {
        this.countNeeded = countNeeded;
    }

    /** The history of one disk or process. */
    private static final class History {
        private long slowMs;
        private long unreachableMs;
        private long probedMs;
        private long lastSequence;
        /** Since its disks last waited. A late probe only pauses this count, because a slow link may never pass several in a row. */
        private long goodBeats;
        /** How much longer a verdict about lossy links lasts without new evidence. */
        private long lossyMs;
        /** The evidence for the current bar, if that is because of links. */
        private String linkFault = "";

        /** The other ends of the links that have caused the current bar. */
        private final Set<HostPort> blamedPeers = new HashSet<>();

        private final Map<HostPort, Long> unreachedMs = new HashMap<>();

        private boolean isEvictedForLinks;

        private long fastMs;
        /** Negative unless it is evicted. */
        private long evictedMs = -1;

        private boolean isBarred;
        private int bars;

        private void bar() {
            bars += isBarred ? 0 : 1;
            isBarred = true;
        }

        private void advanceLinks(long stepMs, Set<HostPort> unreached) {
            unreachedMs.keySet().retainAll(unreached);
            unreached.forEach(peer -> unreachedMs.merge(peer, stepMs, Long::sum));
        }

        /** The peers that this server has failed to reach for that long, without interruption. */
        private Set<HostPort> unreachedFor(long ms) {
            return unreachedMs.entrySet().stream()
                    .filter(each -> each.getValue() >= ms)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
        }

        private long readmitMs() {
            return READMIT_MS << Math.min(bars - 1, DOUBLINGS_MAX);
        }

        private boolean isSlow(long value, long floor, long ofOthers) {
            // Halving both limits keeps a borderline case from changing back and forth.
            long measured = isBarred || slowMs >= SLOW_MS ? 2 * value : value;
            return measured >= floor && ofOthers >= 0 && measured >= SLOWER_TIMES * ofOthers;
        }

        private void advance(long stepMs, boolean isSlow, boolean isHung, boolean mayEvict) {
            slowMs = isSlow && !isHung ? slowMs + stepMs : 0;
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
    public Map<HostPort, NodeHealth> advance(long elapsedMs, Map<HostPort, Beat> beats, Reachability links) {
        if (!links.hasDoubtfulLink()) {
            neededBy = null;
        } else if (neededBy == null) {
            neededBy = countNeeded.get();
        }
        Round round = new Round(Math.min(elapsedMs, STEP_MS_MAX), beats, links);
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

    private static ReadHealth reads(DiskHealth disk) {
        return disk.isSetReads() ? disk.getReads() : UNMEASURED;
    }

    private static long worstReadLatency(Beat beat) {
        return beat.getDisks().stream()
                .mapToLong(disk -> reads(disk).getLatencyMicros())
                .max()
                .orElse(0);
    }

    private static boolean measuresReads(Beat beat) {
        return beat.getDisks().stream().anyMatch(DiskHealth::isSetReads);
    }

    private static long readFloor(Beat beat, DiskHealth disk) {
        return beat.getPausedPercent() >= STARVED_PERCENT
                ? Long.MAX_VALUE
                : Math.min(
                        READ_FLOOR_MICROS_MAX,
                        READ_FLOOR_MICROS
                                + READ_FLOOR_MICROS_PER_READER * reads(disk).getReaders());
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
        private final Reachability links;
        private final Set<HostPort> peers;
        private final Optional<Reachability.Blame> worstLinks;
        private final long[] latencies;
        private final long[] readLatencies;
        private final long[] pauses;
        private final boolean areFewSlow;
        private final Set<HostPort> barredServers = new HashSet<>();

        Round(long stepMs, Map<HostPort, Beat> beats, Reachability links) {
            this.links = links;
            peers = beats.keySet();
            worstLinks =
                    links.findWorst(node -> history(node, PROCESS).isBarred, neededBy == null ? Map.of() : neededBy);
            this.stepMs = stepMs;
            latencies = beats.values().stream()
                    .mapToLong(SicknessDetector::worstLatency)
                    .sorted()
                    .toArray();
            readLatencies = beats.values().stream()
                    .filter(SicknessDetector::measuresReads)
                    .mapToLong(SicknessDetector::worstReadLatency)
                    .sorted()
                    .toArray();
            pauses = beats.values().stream()
                    .mapToLong(Beat::getPausedPercent)
                    .sorted()
                    .toArray();
            long slow = beats.values().stream()
                    .filter(beat -> worstLatency(beat) >= internalConstants.SLOW_WRITE_MICROS
                            || beat.getDisks().stream()
                                    .anyMatch(disk -> reads(disk).getLatencyMicros() >= readFloor(beat, disk))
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
                history(node, PROCESS).advanceLinks(stepMs, links.unreachedBy(node));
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
                long longestWaitMs =
                        Math.max(disk.getLongestWaitMs(), reads(disk).getLongestWaitMs());
                if (longestWaitMs >= internalConstants.STALLED_WRITE_MS) {
                    replicas.forEach(gpid -> waitsMs.put(gpid, longestWaitMs));
                }
                areAllBarred &= judgeDisk(node, beat, disk, replicas, mayEvict, found).isBarred;
            }
            if (found.stream().anyMatch(Sickness::isBarred)) {
                barredServers.add(node);
            }
            return new NodeHealth(
                    found,
                    waitsMs,
                    areAllBarred || process.isBarred,
                    links.reachesNobody(node),
                    new BadLinks(process.unreachedFor(CUT_MS), process.blamedPeers),
                    examine(node, beat, process));
        }

        private boolean examine(HostPort node, Beat beat, History process) {
            boolean hasRestarted = beat.getSequence() < process.lastSequence;
            boolean isConnected = links.isConnected(node);
            boolean isProbed = isConnected || links.hasWitnesses(node);
            boolean isPrompt = beat.getDisks().stream()
                    .mapToLong(disk -> Math.max(disk.getWaitMs(), reads(disk).getWaitMs()))
                    .allMatch(waitMs -> 1_000 * waitMs < internalConstants.SLOW_WRITE_MICROS);
            process.probedMs = isProbed && !hasRestarted ? process.probedMs + stepMs : 0;
            process.goodBeats = isPrompt && !hasRestarted ? process.goodBeats : 0;
            if (isPrompt && isConnected && beat.getSequence() != process.lastSequence) {
                process.goodBeats++;
            }
            process.lastSequence = beat.getSequence();
            return process.probedMs >= EXAMINED_MS || (isConnected && process.goodBeats >= GOOD_BEATS_MIN);
        }

        private History judgeProcess(HostPort node, Beat beat, boolean mayEvict, List<Sickness> found) {
            History history = history(node, PROCESS);
            long ofOthers = medianOfOthers(pauses, beat.getPausedPercent());
            boolean isBusy = beat.getDisks().stream().anyMatch(DiskHealth::isReceivesTransfers);
            Optional<Reachability.Blame> blame =
                    worstLinks.filter(worst -> worst.node().equals(node));
            Optional<String> cutOff = links.findFault(node).or(() -> blame.map(Reachability.Blame::evidence));
            history.unreachableMs = cutOff.isPresent() ? history.unreachableMs + stepMs : 0;
            history.lossyMs =
                    blame.filter(Reachability.Blame::isLasting).isPresent() ? UNREACHABLE_MS : history.lossyMs - stepMs;
            boolean isUnreachable =
                    (history.unreachableMs >= UNREACHABLE_MS && hasSilentLink(node)) || history.lossyMs > 0;
            if (isUnreachable) {
                history.linkFault = cutOff.orElse(history.linkFault);
                blame.ifPresent(worst -> history.blamedPeers.addAll(worst.peers()));
            } else if (!history.isBarred || history.slowMs >= SLOW_MS) {
                history.linkFault = "";
                history.blamedPeers.clear();
            }
            history.isEvictedForLinks = isUnreachable && (history.isEvictedForLinks || isOnlySuspect(node));
            history.advance(
                    stepMs,
                    history.isSlow(beat.getPausedPercent(), PAUSED_PERCENT_MIN, ofOthers),
                    isUnreachable,
                    mayEvict && !isBusy);
            if (isUnreachable) {
                found.add(
                        new Sickness(
                                node,
                                PROCESS,
                                Condition.UNREACHABLE,
                                true,
                                history.isEvictedForLinks,
                                Set.of(),
                                history.linkFault
                                        + (history.isEvictedForLinks
                                                ? "; partitions continue without this server if they have enough other members"
                                                : "; another server is sick or recovering too, so its replicas stay until they are replaced or block writes")));
            } else if (history.slowMs >= SLOW_MS || history.isBarred) {
                found.add(slow(
                        node,
                        PROCESS,
                        history,
                        Set.of(),
                        isBusy,
                        !history.linkFault.isEmpty()
                                ? "last finding: " + history.linkFault
                                : "the process is paused " + beat.getPausedPercent() + " % of the time, other servers "
                                        + Math.max(0, ofOthers) + " %"));
            }
            return history;
        }

        /**
         * True if one direction of one link has been silent all along. A busy server answers late, so at any moment
         * some peer is still waiting. Those waits must not add up to a broken link.
         */
        private boolean hasSilentLink(HostPort node) {
            return !history(node, PROCESS).unreachedFor(UNREACHABLE_MS).isEmpty()
                    || peers.stream()
                            .anyMatch(peer -> history(peer, PROCESS)
                                    .unreachedFor(UNREACHABLE_MS)
                                    .contains(node));
        }

        /** True if no other server is barred, except for its link to this one: then the wrong end was blamed first. */
        private boolean isOnlySuspect(HostPort node) {
            return barredServers.stream()
                    .allMatch(other -> other.equals(node)
                            || history(other, PROCESS).blamedPeers.equals(Set.of(node)));
        }

        private History judgeDisk(
                HostPort node, Beat beat, DiskHealth disk, Set<Gpid> replicas, boolean mayEvict, List<Sickness> found) {
            History history = history(node, disk.getPath());
            ReadHealth reads = reads(disk);
            long writesOfOthers = medianOfOthers(latencies, worstLatency(beat));
            long readsOfOthers = medianOfOthers(readLatencies, worstReadLatency(beat));
            boolean writesSlowly =
                    history.isSlow(disk.getLatencyMicros(), internalConstants.SLOW_WRITE_MICROS, writesOfOthers);
            boolean readsSlowly = history.isSlow(reads.getLatencyMicros(), readFloor(beat, disk), readsOfOthers);
            long waitMs = Math.max(disk.getWaitMs(), reads.getWaitMs());
            boolean isHung = waitMs >= internalConstants.HUNG_WRITE_MS;
            history.advance(stepMs, writesSlowly || readsSlowly, isHung, mayEvict && !disk.isReceivesTransfers());
            if (isHung) {
                found.add(new Sickness(
                        node,
                        disk.getPath(),
                        Condition.HUNG,
                        true,
                        true,
                        replicas,
                        (disk.getWaitMs() >= internalConstants.HUNG_WRITE_MS ? "a write" : "a read")
                                + " has been blocked for " + waitMs / 1000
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
                        readsSlowly && !writesSlowly
                                ? compare("read", reads.getLatencyMicros(), readsOfOthers)
                                : compare("write", disk.getLatencyMicros(), writesOfOthers)));
            }
            return history;
        }

        private static String compare(String operation, long micros, long ofOthers) {
            return "a " + operation + " takes " + micros / 1000 + " ms, on other servers "
                    + Math.max(0, ofOthers) / 1000 + " ms";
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
                consequence = "it was slow or " + (directory.equals(PROCESS) ? "unreachable" : "hung")
                        + ", and joins partitions again after " + history.readmitMs() / 1000 + " s at normal speed";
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
