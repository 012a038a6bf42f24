package dev.sluice.meta.journal.testing;

import dev.sluice.common.HostPort;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.image.Image;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.journal.Journal;
import dev.sluice.meta.journal.JournalListener;
import dev.sluice.meta.journal.ProposeOutcome;
import dev.sluice.meta.state.MetaState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Simulates the journal of a group in virtual time, with exactly the guarantees of Raft and no more.
 *
 * <p>A leader that cannot reach a quorum loses its lease and later its leadership. A new leader may be elected right after the old one's
 * last renewal, so the old lease can overlap for its full duration. Entries in flight at that point are committed or dropped at random. The
 * old leader learns that it was deposed only after a delay, once it runs again. A follower that cannot reach the leader falls behind, and
 * gets the leader's newest image if the entries that it needs were purged.
 */
public final class InMemoryJournalGroup {
    private static final Logger LOG = LoggerFactory.getLogger(InMemoryJournalGroup.class);
    private static final long TICK_MS = 50;
    private static final int PART_BYTES = 1 << 16;
    /** A partitioned leader steps down by itself within this many election timeouts. */
    private static final int ELECTIONS_UNTIL_ALONE = 8;

    private final EventLoop time;
    private final Random chance;
    private final Options options;
    private final Reach reach;
    private final List<HostPort> addresses;
    private final Member[] members;
    /** The members that count toward a quorum. The others only replicate. */
    private final boolean[] voters;
    /** The index up to which each member has purged its log. */
    private final long[] released;

    private final List<Entry> committed = new ArrayList<>();
    private final List<InFlight> inFlight = new ArrayList<>();
    private long term;
    private int leader = -1;
    private long majorityAtMs;
    private long elections;
    private long imagesSent;
    private boolean leaseIsChecked = true;
    private long electionMs;
    private long doubtMs;
    private long commitsResumeAtMs = Long.MIN_VALUE;

    /**
     * The lease and election timing.
     *
     * @param leaseMs the duration of the leader's lease after it reaches a quorum, by its own clock
     * @param electionMs how long a leader may fail to reach a quorum before another is elected; must exceed the lease by more than the
     *     clock drift
     */
    public record Options(long leaseMs, long electionMs) {
        public Options {
            if (electionMs <= leaseMs) {
                throw new IllegalArgumentException("election after " + electionMs + " ms, lease of " + leaseMs
                        + " ms: two members could lead at once");
            }
        }
    }

    /** Tells which members are running and which pairs are connected in both directions. */
    public interface Reach {
        boolean isRunning(int member);

        boolean isConnected(int one, int other);
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Entry(long term, byte[] bytes) {}

    private record InFlight(Entry entry, CompletableFuture<ProposeOutcome> outcome) {}

    public InMemoryJournalGroup(EventLoop time, Random chance, Options options, Reach reach, List<HostPort> addresses) {
        this.time = time;
        this.chance = chance;
        this.options = options;
        this.electionMs = options.electionMs();
        this.reach = reach;
        this.addresses = List.copyOf(addresses);
        this.members = new Member[addresses.size()];
        this.voters = new boolean[addresses.size()];
        Arrays.fill(voters, true);
        this.released = new long[addresses.size()];
        tickLater();
    }

    /**
     * Starts or restarts a member.
     *
     * @param host runs the listener's callbacks; drops them if the member's process is dead and delays them while it is paused
     * @param clock the member's clock
     * @param images the images on the member's disk
     */
    public Journal join(int index, Executor host, Clock clock, ImageStore images) {
        Member member = new Member(index, host, clock, images);
        members[index] = member;
        if (leader == index) {
            // The previous leader's process is gone and gets no more callbacks.
            keepSomeInFlight();
            leader = -1;
        }
        return member;
    }

    /** Forces an election, as if leadership were transferred in the middle of the leader's work. */
    public void depose() {
        if (leader >= 0) {
            elect();
        }
    }

    /**
     * Removes a member that has lost its disk from the voters, and readmits it once it has restarted and caught up. Does nothing and
     * returns false if the member leads or the others have no quorum without it.
     */
    public boolean renew(int index) {
        if (leader < 0 || leader == index || !voters[index] || !reach.isRunning(leader) || !reachesMajority(leader)) {
            return false;
        }
        voters[index] = false;
        if (!reachesMajority(leader)) {
            voters[index] = true;
            return false;
        }
        released[index] = 0;
        return true;
    }

    /** Injects a bug: every member that believes that it leads claims a valid lease, and an isolated leader notices as late as possible. */
    public void disableLeaseCheck() {
        leaseIsChecked = false;
    }

    /** Overrides {@link Options#electionMs}. */
    public void setElectionMs(long ms) {
        electionMs = ms;
    }

    /** Reports the outcome of the next proposal as unknown, and commits it {@code ms} later. The leader keeps leading. */
    public void doubtNextProposal(long ms) {
        doubtMs = ms;
    }

    /** The member that leads now, if there is one. */
    public OptionalInt leader() {
        return leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader);
    }

    /** The number of elections so far. */
    public long elections() {
        return elections;
    }

    /** The number of images sent because the leader had purged its log. */
    public long imagesSent() {
        return imagesSent;
    }

    private void tickLater() {
        time.schedule(TICK_MS, () -> {
            tick();
            tickLater();
        });
    }

    private void tick() {
        long nowMs = time.nowMs();
        if (leader >= 0 && reach.isRunning(leader) && reachesMajority(leader)) {
            majorityAtMs = nowMs;
            members[leader].renewLease();
            commit();
        } else if (nowMs - majorityAtMs > electionMs) {
            elect();
        }
        for (Member member : members) {
            boolean hears = member != null
                    && reach.isRunning(member.index)
                    && leader >= 0
                    && (member.index == leader || reach.isConnected(leader, member.index));
            if (hears && (member.index == leader || chance.nextInt(3) > 0)) {
                member.deliver();
                if (!voters[member.index] && member.delivered == committed.size() && reachesMajority(leader)) {
                    voters[member.index] = true;
                }
            }
        }
    }

    private boolean reachesMajority(int member) {
        int reached = 0;
        int all = 0;
        for (int other = 0; other < members.length; other++) {
            if (voters[other]) {
                all++;
                if (other == member || (reach.isRunning(other) && reach.isConnected(member, other))) {
                    reached++;
                }
            }
        }
        return reached * 2 > all;
    }

    private void elect() {
        List<Integer> candidates = IntStream.range(0, members.length)
                .filter(index -> index != leader && voters[index] && members[index] != null && reach.isRunning(index))
                .filter(this::reachesMajority)
                .boxed()
                .toList();
        if (candidates.isEmpty()) {
            return;
        }
        if (leader >= 0) {
            if (reach.isRunning(leader) && chance.nextBoolean()) {
                // The link recovered briefly: the members renewed the old lease just before voting.
                members[leader].renewLease();
            }
            loseLeadership(members[leader]);
        }
        elections++;
        term++;
        leader = candidates.get(chance.nextInt(candidates.size()));
        majorityAtMs = time.nowMs();
        Member elected = members[leader];
        elected.renewLease();
        elected.deliver();
        elected.lead(term);
    }

    /** Deposes a leader. A random prefix of the entries in flight is still committed. */
    private void loseLeadership(Member old) {
        List<InFlight> lost = keepSomeInFlight();
        boolean hears = reachesMajority(old.index);
        long longestMs = hears ? electionMs : ELECTIONS_UNTIL_ALONE * electionMs;
        long laterMs = hears && chance.nextInt(3) > 0 ? 0 : chance.nextInt((int) longestMs);
        old.lost = () -> old.loseLeadership(lost);
        time.schedule(leaseIsChecked || hears ? laterMs : longestMs, old::notifyLeadershipLost);
    }

    private List<InFlight> keepSomeInFlight() {
        int kept = chance.nextInt(inFlight.size() + 1);
        List<InFlight> lost = List.copyOf(inFlight);
        inFlight.clear();
        for (int i = 0; i < kept; i++) {
            committed.add(lost.get(i).entry());
        }
        return lost;
    }

    private void commit() {
        if (inFlight.isEmpty() || leader < 0 || time.nowMs() < commitsResumeAtMs) {
            return;
        }
        List<InFlight> now = List.copyOf(inFlight);
        inFlight.clear();
        now.forEach(proposed -> committed.add(proposed.entry()));
        Member member = members[leader];
        member.deliver();
        for (InFlight proposed : now) {
            long index = committed.lastIndexOf(proposed.entry()) + 1L;
            member.notifyListener(heard -> proposed.outcome()
                    .complete(new ProposeOutcome.Committed(proposed.entry().term(), index)));
        }
    }

    /** One process lifetime of a member. */
    private final class Member implements Journal {
        private final int index;
        private final Executor host;
        private final Clock clock;
        private final ImageStore images;
        private final List<InFlight> orphans = new ArrayList<>();
        private @Nullable JournalListener listener;
        private int delivered;
        private boolean fetching;
        private long leadsIn;
        private long leaseEndMs = Long.MIN_VALUE;
        /** The pending notification of a member that was deposed and does not know it yet. */
        private @Nullable Runnable lost;

        private Member(int index, Executor host, Clock clock, ImageStore images) {
            this.index = index;
            this.host = host;
            this.clock = clock;
            this.images = images;
        }

        @Override
        public void start(JournalListener newListener) {
            listener = newListener;
            try {
                images.open();
                images.newest().ifPresent(this::loadImage);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (delivered < released[index]) {
                throw new IllegalStateException("member " + index + " has forgotten the log up to " + released[index]
                        + ", and its newest image is of " + delivered);
            }
        }

        @Override
        public void release(long upTo) {
            released[index] = Math.max(released[index], upTo);
        }

        private void loadImage(Image image) {
            try {
                MetaState state = images.read(image);
                delivered = (int) image.index();
                notifyListener(heard -> heard.onImage(image.term(), image.index(), state));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Copies the leader's image, because the leader has purged the entries that this member needs. */
        private void fetchImage(Member from) {
            fetching = true;
            host.execute(() -> {
                fetching = false;
                if (members[from.index] != from || !reach.isRunning(from.index)) {
                    return;
                }
                Image newest = from.images.newest().orElseThrow();
                if (members[index] != this || newest.index() <= delivered) {
                    return;
                }
                try (ImageStore.Incoming copy = images.receive(newest.index())) {
                    while (copy.bytes() < newest.bytes()) {
                        copy.append(from.images.readChunk(newest, copy.bytes(), PART_BYTES));
                    }
                    loadImage(copy.finish(newest.index(), newest.digest()));
                    imagesSent++;
                } catch (IOException e) {
                    LOG.info("Member {} gets no image yet: its disk fails", index, e);
                }
            });
        }

        @Override
        public CompletableFuture<ProposeOutcome> propose(byte[] entry) {
            if (leadsIn == 0) {
                return CompletableFuture.completedFuture(new ProposeOutcome.Refused("not the leader"));
            }
            InFlight proposed = new InFlight(new Entry(leadsIn, entry.clone()), new CompletableFuture<>());
            if (leader == index && leadsIn == term) {
                inFlight.add(proposed);
                if (doubtMs > 0) {
                    commitsResumeAtMs = time.nowMs() + doubtMs;
                    doubtMs = 0;
                    proposed.outcome().complete(new ProposeOutcome.Unknown(new IllegalStateException("no reply")));
                }
                time.schedule(1 + chance.nextInt(5), () -> {
                    if (leader == index && reach.isRunning(index) && reachesMajority(index)) {
                        commit();
                    }
                });
            } else {
                orphans.add(proposed);
            }
            return proposed.outcome();
        }

        @Override
        public boolean isLeaderLeaseValid() {
            return leadsIn != 0 && (!leaseIsChecked || clock.nowMs() < leaseEndMs);
        }

        @Override
        public Optional<HostPort> findLeader() {
            return leader < 0 ? Optional.empty() : Optional.of(addresses.get(leader));
        }

        @Override
        public void close() {
            listener = null;
        }

        private void renewLease() {
            leaseEndMs = clock.nowMs() + options.leaseMs();
        }

        private void deliver() {
            if (leader >= 0 && leader != index && delivered < released[leader]) {
                if (!fetching) {
                    fetchImage(members[leader]);
                }
                return;
            }
            while (delivered < committed.size()) {
                Entry entry = committed.get(delivered++);
                long at = delivered;
                notifyListener(heard ->
                        heard.onCommitted(entry.term(), at, entry.bytes().clone()));
            }
        }

        private void notifyLeadershipLost() {
            Runnable told = lost;
            lost = null;
            if (told != null) {
                told.run();
            }
        }

        private void lead(long newTerm) {
            notifyLeadershipLost();
            notifyListener(heard -> {
                leadsIn = newTerm;
                heard.onLeading(newTerm);
            });
        }

        private void loseLeadership(List<InFlight> lost) {
            notifyListener(heard -> {
                leadsIn = 0;
                lost.forEach(Member::unknown);
                orphans.forEach(Member::unknown);
                orphans.clear();
                heard.onLeadershipLost();
            });
        }

        private static void unknown(InFlight proposed) {
            proposed.outcome().complete(new ProposeOutcome.Unknown(new IllegalStateException("leadership lost")));
        }

        private void notifyListener(Consumer<JournalListener> call) {
            host.execute(() -> {
                JournalListener heard = listener;
                if (heard != null && members[index] == this) {
                    call.accept(heard);
                }
            });
        }
    }
}
