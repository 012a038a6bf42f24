package dev.sluice.replica.replication;

import dev.sluice.common.HostPort;
import dev.sluice.replica.replication.Status.LearnerStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The members and learners that a primary sends prepares to. */
final class Peers {
    /** With the default timeouts, the meta leader finds a dead server or a bad link in this many times the usual wait. */
    private static final int NEEDED_WAIT_TIMES = 3;

    private final Map<HostPort, Peer> byNode = new TreeMap<>();

    /** Links return at different moments, so the usual wait starts again when an outage ends. A promotion ends no outage. */
    private long sparesUntilMs = Long.MIN_VALUE;

    Collection<Peer> all() {
        return byNode.values();
    }

    boolean isEmpty() {
        return byNode.isEmpty();
    }

    @Nullable
    Peer find(HostPort node) {
        return byNode.get(node);
    }

    /** Returns the replaced peer, if any. */
    @Nullable
    Peer put(HostPort node, Peer peer) {
        return byNode.put(node, peer);
    }

    void remove(HostPort node) {
        byNode.remove(node);
    }

    /** Adds new members and drops obsolete peers. Learners are added only when they send a learn request. */
    void configure(Configuration wanted, long committed) {
        for (HostPort member : wanted.secondaries()) {
            Peer known = byNode.get(member);
            if (known == null) {
                byNode.put(member, Peer.member(member, committed + 1));
            } else if (!known.isMember()) {
                byNode.put(member, known.promoted());
                sparesUntilMs = Long.MIN_VALUE;
            }
        }
        byNode.values()
                .removeIf(peer -> peer.isMember()
                        ? !wanted.secondaries().contains(peer.node())
                        : !wanted.isLearner(peer.node(), peer.signature()));
    }

    /** Returns the highest decree that is written locally and acknowledged by every peer that counts for commits. */
    long acknowledgedByAll(long written) {
        long ackedByAll = written;
        for (Peer peer : byNode.values()) {
            if (peer.isCounted()) {
                ackedByAll = Math.min(ackedByAll, peer.acked());
            }
        }
        return ackedByAll;
    }

    /** The first decree that is not yet on its way to every peer that counts for commits. */
    long firstUnsent() {
        long first = Long.MAX_VALUE;
        for (Peer peer : byNode.values()) {
            first = peer.isCounted() ? Math.min(first, peer.next()) : first;
        }
        return first;
    }

    /** The fullest link for which new writes must wait, with the slowest forecast. Smaller batches would hide a link that alone is slow, and keep its peer in the partition. */
    LinkState bottleneck(Peer.Sender sender, long nowMs) {
        LinkState fullest = LinkState.UNLIMITED;
        LinkForecast slowest = LinkForecast.INSTANT;
        boolean hasSlowPeer = false;
        for (Peer peer : byNode.values()) {
            // A broken link looks empty.
            LinkState link = peer.isRetrying() ? sender.link(peer.node()).asFull() : sender.link(peer.node());
            if (peer.isCounted() && peer.timeout().staysSlowAlone(nowMs)) {
                hasSlowPeer = true;
            } else if (peer.isCounted()) {
                fullest = link.freeBytes() < fullest.freeBytes() ? link : fullest;
                slowest = slowest.orSlower(link.forecast());
            }
        }
        return (hasSlowPeer && fullest.freeBytes() > 0 ? fullest.withoutBatchLimit() : fullest).with(slowest);
    }

    /** True if the partition is better off without the peer: enough other members have much faster links. */
    boolean isSlowAlone(Peer peer, Peer.Sender sender, long nowMs) {
        LinkState link = sender.link(peer.node());
        int staying = 1;
        for (Peer other : byNode.values()) {
            if (other != peer && other.isMember()) {
                if (!link.isMuchSlowerThan(sender.link(other.node()), nowMs)) {
                    return false;
                }
                staying++;
            }
        }
        return staying >= Math.max(2, sender.configuration().minReplicaCount());
    }

    boolean isAnyNearlyFull() {
        return byNode.values().stream().anyMatch(Peer::isNearlyFull);
    }

    /** True if another healthy member has all committed mutations. */
    boolean hasHealthyMemberWith(long committed) {
        return byNode.values().stream().anyMatch(peer -> peer.isHealthyMember() && peer.acked() >= committed);
    }

    /**
     * Advances the timeouts, and returns true if another peer should leave. Members that the minimum needs get more time, because the fault
     * may be the primary's. While a primary takes or hands over, they would block reads too.
     */
    boolean checkTimeouts(Peer.Sender sender, boolean isServing, long nowMs) {
        long silenceMsMax = sender.limits().silenceMsMax();
        int answering = 1;
        for (Peer peer : byNode.values()) {
            peer.advanceTimeout(sender, isSlowAlone(peer, sender, nowMs), nowMs);
            // Members that fall silent together time out at slightly different moments.
            answering +=
                    peer.isMember() && !peer.isUnreachable() && peer.timeout().silentMs() < silenceMsMax / 2 ? 1 : 0;
        }
        if (answering < sender.configuration().minReplicaCount()) {
            sparesUntilMs = nowMs + silenceMsMax;
        }
        boolean spares = isServing && nowMs < sparesUntilMs;
        boolean isNews = false;
        for (Peer peer : byNode.values()) {
            boolean isSpared =
                    spares && peer.isMember() && peer.timeout().silentMs() < NEEDED_WAIT_TIMES * silenceMsMax;
            if (peer.timeout().hasExpired() && !isSpared) {
                isNews |= peer.askToRemove();
            }
        }
        return isNews;
    }

    /** The peers that the leader should remove. */
    List<HostPort> unreachable() {
        return byNode.values().stream()
                .filter(Peer::shouldLeave)
                .map(Peer::node)
                .toList();
    }

    List<LearnerStatus> learners(Configuration configuration) {
        List<LearnerStatus> learners = new ArrayList<>();
        for (HostPort node : configuration.learners()) {
            Peer peer = byNode.get(node);
            learners.add(
                    peer == null || peer.isMember()
                            ? new LearnerStatus(node, 0, false, 0, "has not requested prepares yet")
                            : new LearnerStatus(
                                    node, peer.signature(), peer.isCaughtUp(), peer.acked(), "receiving prepares"));
        }
        return learners;
    }
}
