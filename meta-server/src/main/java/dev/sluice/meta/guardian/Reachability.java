package dev.sluice.meta.guardian;

import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.Beat;
import dev.sluice.wire.internal.DiskHealth;
import dev.sluice.wire.internal.LinkHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Decides from the probes which replica servers have faulty links. A failed probe can be the fault of either end, so only two witnesses
 * whose own links work prove that a server is cut off. Otherwise one server is blamed, if the links among the others are much better.
 *
 * <p>If just one link is bad, the server that fewer partitions need is blamed. For example, a server that is being rebuilt leaves, and the
 * two remaining members stay. A server that cannot exchange large packets with the meta leader needs no verdict: it cannot register, and
 * counts as dead.
 */
public final class Reachability {
    private static final int WITNESSES_MIN = 2;

    private final Map<HostPort, Beat> beats;
    private final String leaderHost;
    private final Map<String, HostPort> byName = new HashMap<>();

    /**
     * The evidence against a server.
     *
     * @param peers the other ends of its faulty links
     * @param isLasting whether it rests on many rounds of probes, and not only on the last one
     */
    record Blame(HostPort node, Set<HostPort> peers, boolean isLasting, String evidence) {}

    /**
     * @param percent the share of late probes that only the network explains
     * @param worstPercent the share at the worse end, whatever the cause
     */
    private record Link(HostPort from, HostPort to, boolean isBroken, int percent, int worstPercent) {
        boolean isDoubtful() {
            return isBroken || 2 * percent >= LinkQuality.LATE_PERCENT_MIN;
        }
    }

    private final Map<HostPort, Set<HostPort>> missedBy = new TreeMap<>();
    private final Map<HostPort, Set<HostPort>> misses = new TreeMap<>();
    private final Set<HostPort> reached = new HashSet<>();
    private final Set<HostPort> reaching = new HashSet<>();
    private final Map<HostPort, Boolean> reachedByLeader;
    private final Map<HostPort, Set<HostPort>> failedProbes;
    private final List<HostPort> cutOff;
    private final List<Link> links;

    /** @param beats the current heartbeats; a server without one may just be paused or stopped */
    public Reachability(Map<HostPort, Beat> beats, Map<HostPort, Boolean> reachedByLeader, String leaderHost) {
        this.leaderHost = leaderHost;
        this.reachedByLeader = reachedByLeader;
        this.beats = new TreeMap<>(beats);
        beats.keySet().forEach(node -> byName.put(node.toString(), node));
        beats.forEach((from, beat) -> beat.getReached()
                .forEach((address, hasAnswered) ->
                        Optional.ofNullable(byName.get(address)).ifPresent(to -> add(from, to, hasAnswered))));
        failedProbes = Map.copyOf(misses);
        missedBy.keySet().removeAll(reached);
        misses.keySet().removeAll(reaching);
        links = measuredLinks();
        cutOff = beats.keySet().stream()
                .filter(node -> findFault(node).isPresent())
                .toList();
    }

    private void add(HostPort from, HostPort to, boolean hasAnswered) {
        if (hasAnswered) {
            reaching.add(from);
            reached.add(to);
        } else {
            misses.computeIfAbsent(from, any -> new TreeSet<>()).add(to);
            missedBy.computeIfAbsent(to, any -> new TreeSet<>()).add(from);
        }
    }

    /** The servers that no peer reaches. The leader probes them too, since there may be no second peer. */
    public Set<HostPort> suspects() {
        return missedBy.keySet();
    }

    /** True if the server has just reached a peer, and a peer has reached it. */
    boolean isConnected(HostPort node) {
        return reaching.contains(node) && reached.contains(node);
    }

    /** True if the server probes enough running peers for a verdict on its links. */
    boolean hasWitnesses(HostPort node) {
        Beat beat = beats.get(node);
        return beat != null
                && beat.getReached().keySet().stream()
                                .filter(byName::containsKey)
                                .count()
                        >= WITNESSES_MIN;
    }

    /** True if the server reaches none of its peers, although others do. */
    boolean reachesNobody(HostPort node) {
        return misses.getOrDefault(node, Set.of()).stream()
                        .filter(reached::contains)
                        .count()
                >= WITNESSES_MIN;
    }

    /**
     * The server with the most faulty links. Of the two ends of one link, a barred server stays the choice. Next comes the server that
     * fewer partitions need. The server on the leader's machine is chosen last, because the other end also needs that link for its lease.
     */
    Optional<Blame> findWorst(Predicate<HostPort> isBarred, Map<HostPort, Integer> neededBy) {
        return links.stream()
                .filter(Link::isDoubtful)
                .map(Link::from)
                .distinct()
                .flatMap(node -> findBlame(node, isBarred.test(node)).stream())
                .max(Comparator.comparingInt((Blame blame) -> blame.peers().size())
                        .thenComparing(blame -> isBarred.test(blame.node()))
                        .thenComparingInt(blame -> -neededBy.getOrDefault(blame.node(), 0))
                        .thenComparing(blame -> !blame.node().host().equals(leaderHost))
                        .thenComparing(Blame::node));
    }

    private Optional<Blame> findBlame(HostPort node, boolean isBarred) {
        int[] others = links.stream()
                .filter(link -> !link.from().equals(node) && !link.to().equals(node))
                .mapToInt(Link::worstPercent)
                .sorted()
                .toArray();
        if (others.length == 0) {
            return Optional.empty();
        }
        int ofOthers = others[others.length / 2];
        // Halving the limit keeps a borderline case from changing back and forth.
        int limit = LinkQuality.limit(ofOthers) / (isBarred ? 2 : 1);
        List<Link> faulty = links.stream()
                .filter(link -> link.from().equals(node))
                .filter(link -> link.percent() >= limit || (link.isBroken() && LinkQuality.BROKEN_PERCENT >= limit))
                .toList();
        String evidence = faulty.stream()
                .map(link -> "its link to " + link.to()
                        + (link.percent() >= limit
                                ? " loses or delays " + link.percent() + " % of the probes"
                                : " passes no data"))
                .collect(Collectors.joining(", "));
        return faulty.isEmpty()
                ? Optional.empty()
                : Optional.of(new Blame(
                        node,
                        faulty.stream().map(Link::to).collect(Collectors.toSet()),
                        faulty.stream().anyMatch(link -> link.percent() >= limit),
                        evidence));
    }

    /** True if a load or a learner writes to some server. */
    public boolean hasTransfers() {
        return beats.values().stream()
                .anyMatch(beat ->
                        beat.isSetDisks() && beat.getDisks().stream().anyMatch(DiskHealth::isReceivesTransfers));
    }

    /** True if some link is bad, or halfway there. */
    boolean hasDoubtfulLink() {
        return links.stream().anyMatch(Link::isDoubtful);
    }

    /** The servers that this one has just failed to reach. A server that is cut off stands for all its links, probed or not. */
    Set<HostPort> unreachedBy(HostPort node) {
        Set<HostPort> unreached =
                new HashSet<>(cutOff.contains(node) ? beats.keySet() : failedProbes.getOrDefault(node, Set.of()));
        unreached.addAll(cutOff);
        unreached.remove(node);
        return unreached;
    }

    /** Each link that both ends have measured, once for each direction. */
    private List<Link> measuredLinks() {
        boolean hasTransfers = hasTransfers();
        ToIntFunction<LinkHealth> percent = link -> LinkQuality.latePercent(link, hasTransfers);
        List<Link> measured = new ArrayList<>();
        beats.forEach((from, near) -> linksOf(near).forEach((address, out) -> {
            HostPort to = byName.get(address);
            Beat far = to == null ? null : beats.get(to);
            LinkHealth back = far == null ? null : linksOf(far).get(from.toString());
            if (to != null && far != null && back != null) {
                boolean isBroken = !near.getReached().getOrDefault(address, true)
                        || !far.getReached().getOrDefault(from.toString(), true);
                // TCP needs both directions. If only one end sees delays, the other was paused or restarted.
                int seenByBoth = Math.min(percent.applyAsInt(out), percent.applyAsInt(back));
                int paused = Math.max(near.getPausedPercent(), far.getPausedPercent());
                int worst = isBroken
                        ? LinkQuality.BROKEN_PERCENT
                        : Math.max(percent.applyAsInt(out), percent.applyAsInt(back));
                measured.add(new Link(from, to, isBroken, seenByBoth - paused, worst));
            }
        }));
        return measured;
    }

    private static Map<String, LinkHealth> linksOf(Beat beat) {
        return beat.isSetLinks() ? beat.getLinks() : Map.of();
    }

    /** The evidence that the server is cut off. That the leader reaches it proves nothing, because they may share a machine. */
    Optional<String> findFault(HostPort node) {
        Set<HostPort> peers = missedBy.get(node);
        if (peers != null
                && (!reachedByLeader.getOrDefault(node, true)
                        || peers.stream().filter(reaching::contains).count() >= WITNESSES_MIN)) {
            return Optional.of(
                    "it sends heartbeats, but " + peers + " cannot connect to its port, or not with large packets");
        }
        return reachesNobody(node)
                ? Optional.of("it sends heartbeats, but cannot connect to " + misses.get(node)
                        + ", or not with large packets")
                : Optional.empty();
    }
}
