package dev.sluice.meta.members;

import dev.sluice.common.HostPort;
import dev.sluice.common.command.RemoteCommands;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.journal.GroupEnd;
import dev.sluice.meta.journal.GroupMembership;
import dev.sluice.meta.journal.GroupMembership.Member;
import dev.sluice.meta.journal.Journal;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this member's group has been replaced. After a group loses its quorum, a survivor may found a new group. The abandoned
 * members could later restart with their old data and elect a second leader.
 *
 * <p>A member therefore asks the others for their group: before it leads (only those not seen yet), and periodically while a member is
 * silent or there is no leader. It waits at most one RPC timeout, and never for a member seen in the group since this process started,
 * because a member that has only just failed cannot have replaced the group earlier.
 *
 * <p>Several survivors may each have founded a group. A member of such a group therefore also asks the servers that {@link RivalSearch} finds, and
 * tells a rival what it has found. A group stops unless it {@linkplain GroupIdentity#outranks outranks} its rival.
 */
public final class GroupReplacementDetector {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReplacementDetector.class);
    private static final long POLL_MS = 5_000;
    private static final String RIVAL = "meta.rival";

    private final EventLoop loop;
    private final HostPort self;
    private final Others others;
    private final long silentMsMax;
    private final Consumer<GroupEnd> onEnded;
    /** The members seen in this group since the process started. */
    private final Set<HostPort> seen = new HashSet<>();

    private boolean replaced;
    private volatile boolean hasReplayed;

    /** This member's view of the others. */
    interface Others {
        GroupIdentity own(boolean hasReplayed);

        /** All members, including this one; empty until there is a journal. */
        List<Member> members();

        /** Asks a server for its group. Fails on timeout. */
        CompletableFuture<GroupIdentity> queryIdentity(HostPort server);

        /** Where a rival may run. Never fails. */
        CompletableFuture<Set<HostPort>> findPossibleRivals();

        /** Tells a server of a rival group about this one. Fails on timeout. */
        CompletableFuture<?> announceTo(HostPort server, GroupIdentity own);
    }

    /**
     * @param loop the loop on which the state is replayed
     * @param silentMsMax a member that is silent for longer triggers polling
     * @param onEnded called once, on the loop, if this member must stop
     */
    GroupReplacementDetector(
            EventLoop loop, HostPort self, Others others, long silentMsMax, Consumer<GroupEnd> onEnded) {
        this.loop = loop;
        this.self = self;
        this.others = others;
        this.silentMsMax = silentMsMax;
        this.onEnded = onEnded;
    }

    /**
     * Creates a watch that queries the other servers by RPC.
     *
     * @param cluster the cluster id in the replayed state
     * @param changedTerm the term of the last replayed change
     */
    public static GroupReplacementDetector of(
            EventLoop loop,
            HostPort self,
            GroupMembership members,
            RivalSearch rivals,
            Supplier<String> cluster,
            LongSupplier changedTerm,
            RpcClient rpc,
            long silentMsMax,
            Consumer<GroupEnd> onEnded) {
        return new GroupReplacementDetector(
                loop,
                self,
                new OverRpc(members, rivals, cluster, changedTerm, new PeerCommandClient(rpc)),
                silentMsMax,
                onEnded);
    }

    /** Wraps a journal so that leadership is announced only after the replacement check. */
    public Journal guard(Journal journal) {
        return new GuardedJournal(journal, lead -> loop.execute(() -> beforeLeading(lead)));
    }

    /** Registers the command through which a rival group announces itself. */
    void register(RemoteCommands commands) {
        commands.register(
                RIVAL,
                "<cluster> <group> <term> <members> <use> - internal: a meta group that meta-alone also founded",
                words -> RemoteCommands.answering(() -> onAnnounced(GroupIdentity.parse(words))));
    }

    void onAnnounced(GroupIdentity rival) {
        loop.execute(() -> findReasonToStop(rival).ifPresent(end -> {
            replaced = true;
            onEnded.accept(end);
        }));
    }

    /** Thread-safe. */
    GroupIdentity identity() {
        return others.own(hasReplayed);
    }

    public void start() {
        loop.execute(this::pollPeriodically);
    }

    /** Runs {@code lead} on the loop, unless the group turns out to have been replaced. */
    void beforeLeading(Runnable lead) {
        hasReplayed = true;
        Set<HostPort> unseen = unseen();
        // A failover in a larger group must not wait for servers that may have left the list long ago.
        boolean asksRivals = all().isEmpty() && identity().isReplacement();
        if (unseen.isEmpty() && !asksRivals) {
            lead.run();
            return;
        }
        long startMs = loop.nowMs();
        var _ = (asksRivals ? queryRivals() : queryAll(unseen))
                .whenComplete((nothing, failure) -> loop.execute(() -> {
                    if (!replaced) {
                        LOG.info(
                                "Took {} ms to check which meta group {} belong to",
                                loop.nowMs() - startMs,
                                asksRivals ? "possible rivals" : unseen);
                        lead.run();
                    }
                }));
    }

    private void pollPeriodically() {
        if (replaced) {
            return;
        }
        loop.schedule(POLL_MS, this::pollPeriodically);
        var unused = queryAll(isGroupHealthy(others.members(), silentMsMax) ? unseen() : all());
        if (identity().isReplacement() && !identity().cluster().isEmpty()) {
            unused = queryRivals();
        }
    }

    /** The other members of the group. */
    private Set<HostPort> all() {
        Set<HostPort> all = new TreeSet<>();
        others.members().forEach(member -> all.add(member.clients()));
        all.remove(self);
        return all;
    }

    private CompletableFuture<?> queryRivals() {
        Set<HostPort> members = all();
        return others.findPossibleRivals()
                .thenCompose(servers -> queryAll(servers.stream()
                        .filter(server -> !server.equals(self) && !members.contains(server))
                        .toList()));
    }

    private CompletableFuture<?> queryAll(Collection<HostPort> servers) {
        return CompletableFuture.allOf(servers.stream().map(this::queryIdentity).toArray(CompletableFuture<?>[]::new));
    }

    /** The members not seen yet. This member's leader or followers are evidently in the group and need not be asked. */
    private Set<HostPort> unseen() {
        for (Member member : others.members()) {
            // Halved, because a follower that never responded starts with that much silence under a new leader.
            if (member.leads() || MembershipChanges.isAlive(member, silentMsMax / 2)) {
                seen.add(member.clients());
            }
        }
        Set<HostPort> unseen = all();
        unseen.removeAll(seen);
        return unseen;
    }

    /** Never fails. Completes after the reply has been queued on the loop. */
    private CompletableFuture<?> queryIdentity(HostPort server) {
        return others.queryIdentity(server)
                .thenAccept(group -> loop.execute(() -> onIdentity(server, group)))
                .exceptionally(silent -> null);
    }

    private void onIdentity(HostPort server, GroupIdentity theirs) {
        GroupIdentity own = identity();
        if (theirs.name().equals(own.name())) {
            seen.add(server);
        } else if (!replaced && theirs.hasReplaced(own)) {
            replaced = true;
            onEnded.accept(new GroupEnd(theirs.members().isEmpty() ? List.of(server) : theirs.members(), false));
        } else if (!replaced && own.isRivalOf(theirs)) {
            Optional<GroupEnd> reasonToStop = findReasonToStop(theirs);
            replaced = reasonToStop.isPresent();
            // Announce before stopping, because the rival cannot query a stopped server.
            var _ = others.announceTo(server, own)
                    .whenComplete((answer, failure) -> loop.execute(() -> reasonToStop.ifPresent(onEnded)));
        }
    }

    private Optional<GroupEnd> findReasonToStop(GroupIdentity rival) {
        GroupIdentity own = identity();
        if (replaced || !own.isRivalOf(rival)) {
            return Optional.empty();
        }
        if (own.outranks(rival)) {
            LOG.warn("meta-alone was also run on {}, which must stop; this group is the one in use", rival.members());
            return Optional.empty();
        }
        return Optional.of(new GroupEnd(
                rival.members(), own.use() == GroupIdentity.Use.USED || rival.use() == GroupIdentity.Use.UNUSED));
    }

    /** True if this member follows a leader, or leads and is in contact with all members. */
    static boolean isGroupHealthy(Collection<Member> members, long silentMsMax) {
        Optional<Member> leader = members.stream().filter(Member::leads).findFirst();
        // Only the leader tracks silence, and it reports 0 for itself.
        boolean leadsItself = leader.isPresent() && leader.get().silentMs() == 0;
        return leader.isPresent()
                && (!leadsItself
                        || members.stream().allMatch(member -> MembershipChanges.isAlive(member, silentMsMax)));
    }

    private record OverRpc(
            GroupMembership group,
            RivalSearch rivals,
            Supplier<String> cluster,
            LongSupplier changedTerm,
            PeerCommandClient servers)
            implements Others {
        @Override
        public GroupIdentity own(boolean hasReplayed) {
            return GroupIdentity.of(group, cluster.get(), changedTerm.getAsLong(), hasReplayed);
        }

        @Override
        public CompletableFuture<?> announceTo(HostPort server, GroupIdentity own) {
            return servers.call(server, RIVAL, own.words());
        }

        @Override
        public CompletableFuture<Set<HostPort>> findPossibleRivals() {
            return rivals.findAddresses();
        }

        @Override
        public List<Member> members() {
            return group.all();
        }

        @Override
        public CompletableFuture<GroupIdentity> queryIdentity(HostPort server) {
            return servers.call(server, MemberCommands.MEMBERS, List.of()).thenApply(GroupIdentity::from);
        }
    }
}
