package dev.sluice.replica.replication;

import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.replication.PrepareAnswer.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The primary's view of a secondary or learner: replication progress, prepares in flight and reachability. */
final class Peer {
    private static final long RETRY_MS = 50;
    private static final long BEAT_MS = 500;

    /** Interval of the empty prepares with which an idle primary checks that its members agree on the configuration. */
    private static final long GROUP_CHECK_MS = 10_000;

    private final HostPort node;
    /** 0 for a member. */
    private final long learnId;
    /** The signature in the learner's request. */
    private final long signature;

    /** When each unanswered prepare was sent, by message id. */
    private final Map<Long, Long> inFlight = new LinkedHashMap<>();

    private long next;
    private long acked;
    /** Where a member resumes until it has acknowledged more; 0 for a learner. */
    private long presumedNext;

    private long commitSent = -1;
    private long commitAcked = -1;
    private long notBeforeMs;
    private long wakeAtMs = -1;
    private PeerTimeout timeout = new PeerTimeout();
    private long lastSentMs;
    private boolean readingLog;
    private boolean counted;
    private boolean caughtUp;
    private boolean answered;
    private boolean shouldLeave;
    private boolean isLastLost;
    private boolean withoutLog;
    private boolean nearlyFull;
    private boolean isRelearning;
    private boolean hasAccepted;
    private int failuresInARow;
    private int gapsInARow;

    private Peer(HostPort node, long learnId, long signature, long next, long acked, boolean counted) {
        this.node = node;
        this.learnId = learnId;
        this.signature = signature;
        this.next = next;
        this.acked = acked;
        this.counted = counted;
    }

    static Peer member(HostPort node, long next) {
        Peer peer = new Peer(node, 0, 0, next, 0, true);
        peer.presumedNext = next;
        return peer;
    }

    /**
     * Creates the peer for a learner. If the earlier peer counted for commits, this one does too.
     * Mutations in the learn response count only once acknowledged: the report that the learner caught up may overtake that response.
     */
    static Peer learner(CatchUpRequest catchUp, long next, @Nullable Peer earlier) {
        long has = catchUp.needsCheckpoint() ? 0 : Math.min(catchUp.lastCommitted(), next - 1);
        Peer peer = new Peer(catchUp.learner(), catchUp.learnId(), catchUp.signature(), next, has, false);
        if (earlier != null && earlier.counted) {
            peer.counted = true;
            // A learner that asks again and again, but receives no prepare, must not block commits forever.
            peer.timeout = earlier.timeout;
            peer.shouldLeave = earlier.shouldLeave;
        }
        return peer;
    }

    /** Returns this learner as a member, keeping its acknowledged decree. */
    Peer promoted() {
        return new Peer(node, 0, 0, acked + 1, acked, true);
    }

    HostPort node() {
        return node;
    }

    boolean isMember() {
        return learnId == 0;
    }

    long signature() {
        return signature;
    }

    /** Suspends prepares while the request is served. A checkpoint may replace the learner's log, so it must acknowledge its tail again. */
    void onNewLearnRequest(long lastCommitted) {
        acked = Math.min(acked, lastCommitted);
        isRelearning = true;
        inFlight.clear();
    }

    /** True for a member whose last reply was successful and that is still reachable. */
    boolean isHealthyMember() {
        return isMember() && answered && !isUnreachable();
    }

    long next() {
        return next;
    }

    long acked() {
        return acked;
    }

    /**
     * True if commits need this peer's acknowledgement: a member, or a learner reported as caught up. Such a learner may be promoted at any
     * time, so it counts until the leader removes it or changes its signature.
     */
    boolean isCounted() {
        return counted;
    }

    boolean isCaughtUp() {
        return caughtUp && !isRelearning && !isUnreachable();
    }

    boolean isUnreachable() {
        return timeout.hasExpired() || withoutLog;
    }

    /** True if the primary asks the leader to remove this peer. */
    boolean shouldLeave() {
        return counted && (shouldLeave || withoutLog);
    }

    PeerTimeout timeout() {
        return timeout;
    }

    /** Starts counting a learner that has all committed mutations, so that it can be promoted safely. True if that changed. */
    boolean countIfCaughtUp(long committed) {
        if (isMember() || caughtUp || acked < committed) {
            return false;
        }
        counted = true;
        caughtUp = true;
        return true;
    }

    /** True if commits depend on this peer and its disk is nearly full. */
    boolean isNearlyFull() {
        return counted && nearlyFull && !isUnreachable();
    }

    /** Returns the prepares and log reads that are due. */
    List<Effect> send(Sender sender, long nowMs) {
        List<Effect> effects = new ArrayList<>();
        RecentMutations recentMutations = sender.recentMutations();
        LinkState link = sender.link(node);
        long freeBytes = link.freeBytes();
        while (!readingLog
                && !isRelearning
                && nowMs >= notBeforeMs
                && inFlight.size() < sender.limits().preparesInFlightMax()) {
            if (holdsBackMutations(freeBytes <= 0)) {
                if (inFlight.isEmpty()) {
                    // Without a commit point, only a learner that still lacks its learn reply reports a gap.
                    effects.add(message(sender, List.of(), 0, nowMs));
                }
                break;
            }
            if (next > recentMutations.prepared()) {
                if ((commitSent < recentMutations.committed() && sender.wantsCommitPoint())
                        || isHeartbeatDue(recentMutations.committed(), nowMs)) {
                    effects.add(message(sender, List.of(), nowMs));
                }
                break;
            }
            if (next < recentMutations.firstInMemory()) {
                readingLog = true;
                effects.add(new Effect.ReadLog(node, next));
                break;
            }
            long bytesMax = Math.min(
                    Math.max(freeBytes, link.shareBytes()), sender.limits().prepareBytesMax());
            Effect.Send send = message(sender, recentMutations.slice(next, bytesMax), nowMs);
            freeBytes -= send.prepare().bytes();
            effects.add(send);
        }
        return effects;
    }

    /**
     * A learner gets empty prepares while it would probably discard mutations: its learn reply is late, or the prepares for its last request
     * may still be queued. Proposals do not wait for a learner that does not count, so it gets one prepare at a time on a full link.
     */
    private boolean holdsBackMutations(boolean isLinkFull) {
        boolean isLimited = isLinkFull && !counted;
        return hasAccepted ? isLimited && !inFlight.isEmpty() : isLimited || (!isMember() && gapsInARow > 0);
    }

    /** Handles the result of {@link Effect.ReadLog}. */
    List<Effect> onLogRead(Sender sender, long fromDecree, List<Mutation> mutations, long nowMs) {
        boolean isWanted = readingLog && fromDecree == next;
        // If an answer has moved the next decree meanwhile, the next send reads again.
        readingLog = false;
        if (!isWanted) {
            return List.of();
        }
        if (mutations.isEmpty() || mutations.get(0).decree() != fromDecree) {
            boolean tellsLearner = !counted && !withoutLog;
            withoutLog = true;
            notBeforeMs = nowMs + sender.limits().prepareTimeoutMs();
            if (!tellsLearner) {
                return List.of();
            }
            // The bare commit point shows the learner that no mutations are on their way. Its answer is of no use.
            Effect.Send notice = message(sender, List.of(), nowMs);
            inFlight.remove(notice.prepare().messageId());
            return List.of(notice);
        }
        return List.of(message(sender, mutations, nowMs));
    }

    /** Returns false if the peer should be dropped because it is no longer a learner. */
    boolean onAnswer(PrepareAnswer answer, long nowMs) {
        if (inFlight.remove(answer.messageId()) == null) {
            return true;
        }
        isLastLost = answer.outcome() == Outcome.LOST;
        if (answer.outcome() == Outcome.OK || answer.outcome() == Outcome.OK_NEARLY_FULL) {
            nearlyFull = answer.outcome() == Outcome.OK_NEARLY_FULL;
            acked = Math.max(acked, answer.lastPrepared());
            next = Math.max(next, acked + 1);
            commitAcked = Math.max(commitAcked, answer.lastCommitted());
            gapsInARow = 0;
            failuresInARow = 0;
            answered = true;
            hasAccepted = true;
            withoutLog = false;
            onProgress(nowMs);
            return true;
        }
        answered = false;
        inFlight.clear();
        commitSent = -1;
        if (answer.outcome() == Outcome.GAP) {
            boolean moved = answer.lastPrepared() + 1 != next;
            next = answer.lastPrepared() + 1;
            presumedNext = Math.min(presumedNext, next);
            onProgress(nowMs);
            if (gapsInARow++ > 0 || !moved) {
                notBeforeMs = nowMs + Math.min(RETRY_MS, 5L * gapsInARow);
            }
            return true;
        }
        if (answer.outcome() != Outcome.OLD_BALLOT) {
            failuresInARow++;
        }
        next = Math.max(acked + 1, presumedNext);
        notBeforeMs = nowMs + RETRY_MS;
        return counted || answer.outcome() != Outcome.NOT_IN_ROLE;
    }

    private void onProgress(long nowMs) {
        timeout.onProgress(nowMs);
        shouldLeave = false;
    }

    boolean isRetrying() {
        return failuresInARow > 0;
    }

    /** Time in the queue of a link that makes progress does not count, unless the prepares keep failing or this link alone is slow. */
    void advanceTimeout(Sender sender, boolean isSlowAlone, long nowMs) {
        if (!inFlight.isEmpty()) {
            long sentAtMs = inFlight.values().iterator().next();
            if (isSlowAlone) {
                timeout.blameQueue(sentAtMs, nowMs);
            } else if (failuresInARow <= 1) {
                timeout.excuseQueue(sender.link(node), sentAtMs, nowMs);
            }
        }
        boolean isWaiting = acked < sender.recentMutations().prepared() || !inFlight.isEmpty() || isLastLost;
        timeout.onTick(isWaiting, sender.limits(), nowMs);
    }

    /** Returns true if that is news. It holds until the peer answers. */
    boolean askToRemove() {
        boolean isNews = !shouldLeave;
        shouldLeave = true;
        return isNews;
    }

    /**
     * Requests a tick at the end of the retry delay, once per delay. Every tick calls this again, so with two delayed peers repeated
     * requests would multiply.
     */
    List<Effect> wakeForRetry(long nowMs) {
        if (notBeforeMs <= nowMs || notBeforeMs == wakeAtMs) {
            return List.of();
        }
        wakeAtMs = notBeforeMs;
        return List.of(new Effect.Wake(notBeforeMs - nowMs));
    }

    boolean knowsCommitted(long committed) {
        return commitSent >= committed;
    }

    /**
     * Heartbeats are frequent after a lost one, for learners, for members behind the commit point, and for members with a nearly full disk, which must report
     * when space is available again. Otherwise they are rare.
     */
    private boolean isHeartbeatDue(long committed, long nowMs) {
        long beatMs = !isMember() || isLastLost || nearlyFull || commitAcked < committed ? BEAT_MS : GROUP_CHECK_MS;
        return inFlight.isEmpty() && nowMs - lastSentMs >= beatMs;
    }

    private Effect.Send message(Sender sender, List<Mutation> mutations, long nowMs) {
        return message(sender, mutations, sender.recentMutations().committed(), nowMs);
    }

    private Effect.Send message(Sender sender, List<Mutation> mutations, long committed, long nowMs) {
        Prepare prepare = new Prepare(
                sender.nextMessageId(),
                sender.configuration().ballot(),
                sender.self(),
                mutations,
                committed,
                !isMember(),
                learnId,
                sender.firstOfBallot());
        if (!mutations.isEmpty()) {
            next = mutations.get(mutations.size() - 1).decree() + 1;
        }
        commitSent = committed;
        lastSentMs = nowMs;
        timeout.onSent(nowMs);
        inFlight.put(prepare.messageId(), nowMs);
        return new Effect.Send(node, prepare);
    }

    /** The primary's state that a peer needs to build prepares. */
    interface Sender {
        HostPort self();

        RecentMutations recentMutations();

        Limits limits();

        LinkState link(HostPort peer);

        Configuration configuration();

        long firstOfBallot();

        long nextMessageId();

        /** True if the commit point should be sent now, even without mutations. */
        boolean wantsCommitPoint();
    }
}
