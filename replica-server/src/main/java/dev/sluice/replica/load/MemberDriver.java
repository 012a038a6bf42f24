package dev.sluice.replica.load;

import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.bulkload.load.group.GroupOrder;
import dev.sluice.bulkload.load.member.MemberEffect;
import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.bulkload.load.member.MemberLoadOutcome;
import dev.sluice.bulkload.load.member.MemberReport;
import dev.sluice.bulkload.load.member.MemberState;
import dev.sluice.bulkload.load.member.MemberTransition;
import dev.sluice.bulkload.load.wire.LoadWire;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.bulkload.transfer.DownloadSource;
import dev.sluice.bulkload.transfer.GroupRelay;
import dev.sluice.bulkload.transfer.Relay;
import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.replica.driver.LoadHooks;
import dev.sluice.replica.driver.LoadHost;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.MutationCodec;
import dev.sluice.wire.WireErrorCode;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.PartitionLoadReport;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the loads of one replica: passes events from the replica and the leader to {@link MemberLoad} and performs the resulting effects.
 * Confined to the replica's event loop.
 */
final class MemberDriver implements LoadHooks {
    private static final Logger LOG = LoggerFactory.getLogger(MemberDriver.class);

    private final LoadHost host;
    private final NodeLoads node;
    private final LoadFiles files;
    private final GroupDriver group;
    private final SlotRequest slot;
    private final LoadProgressReporter teller;
    private final PublishStaging staging;
    private final SwitchPriority priority;
    private MemberLoad load;
    private @Nullable StagingAttempt work;
    private Ballot ballot = Ballot.NONE;
    private long groupSequence;
    /** The source from which this replica downloads the load's files. */
    private volatile DownloadSource place = DownloadSource.STORE;

    private boolean closed;

    MemberDriver(LoadHost host, NodeLoads node) {
        this.host = host;
        this.node = node;
        this.files = new LoadFiles(host, node);
        this.group = new GroupDriver(host, node::isRelayed, now -> place = now);
        this.slot = new SlotRequest(node.slots(), host.loop(), host.gpid().appId(), host.gpid() + "@" + host.self());
        this.load = MemberLoad.begin(files.find(), host);
        this.staging = new PublishStaging(host, node, this::stagedFiles, this::reportNow);
        this.priority = new SwitchPriority(node.switches(), host.loop());
        this.teller = new LoadProgressReporter(
                host, node, group, priority, () -> load, staging::amend, slot::ahead, this::failIfNodeBlocksLoad);
        updateMetrics();
    }

    // ---- Queries from the replica

    @Override
    public boolean isStaged(Publish publish) {
        if (publish.mode() == LoadMode.ROLLBACK) {
            return host.keepsGeneration(publish.rollbackTo());
        }
        return load.has(publish.loadId()) && files.has(publish.manifestDigest());
    }

    @Override
    public List<Path> stagedFiles(Publish publish) {
        return publish.mode() == LoadMode.ROLLBACK ? List.of() : files.of(publish);
    }

    @Override
    public long stagedLoadId() {
        return load.stagedLoadId();
    }

    @Override
    public boolean postponeForSwitch(Runnable task) {
        return priority.postpone(task);
    }

    @Override
    public boolean holdsGenerations() {
        return load.rollsBack() || load.awaitsFlush();
    }

    @Override
    public @Nullable PartitionLoadReport report() {
        return host.view().isPrimary() ? group.report() : teller.reportOutsideGroup();
    }

    // ---- Events from the replica

    @Override
    public void onViewChanged() {
        Ballot now = host.view().ballot();
        if (!now.equals(ballot)) {
            ballot = now;
            groupSequence = 0;
            group.onBallot();
        }
        if (host.isInGroup()) {
            teller.onGroup();
        }
        teller.reportNow();
        group.onViewChanged();
        applyOutcome(load.onViewChanged(host), "configuration changed");
    }

    @Override
    public void onPublished(Publish publish, long decree) {
        applyOutcome(load.onPublished(publish.loadId(), decree, host), "published at decree " + decree);
    }

    @Override
    public void onDurable(long decree) {
        applyOutcome(load.onDurable(decree, host), "durable up to decree " + decree);
    }

    @Override
    public void onDirective(@Nullable LoadDirective directive) {
        // The member goes first, so that the group waits for its preparation before proposing the publish.
        LoadOrder order = LoadWire.order(directive);
        order(order);
        group.onOrder(order);
        teller.reportNow();
    }

    @Override
    public void onDirectiveWhileInactive(LoadDirective directive) {
        LoadOrder order = LoadWire.order(directive).forMember(host.self());
        teller.onDirectiveOutsideGroup(order.loadId());
        applyOutcome(load.onOrderOutsideGroup(order, host), "order: " + order.goalName());
        teller.reportNow();
    }

    @Override
    public GroupLoadReply onGroupLoad(GroupOrder said) {
        // Older ballots are already filtered out. Within a ballot, the highest sequence number wins.
        if (said.sequence() >= groupSequence) {
            place = said.place();
            groupSequence = said.sequence();
            order(said.order());
        }
        GroupLoadReply reply = new GroupLoadReply();
        reply.setErr(WireErrorCode.of("ERR_OK"));
        reply.setState(LoadWire.wire(teller.report()));
        return reply;
    }

    private void order(LoadOrder wanted) {
        applyOutcome(load.onOrder(wanted.forMember(host.self()), host), "order: " + wanted.goalName());
    }

    @Override
    public boolean onProgress(HostPort member, MemberReport said) {
        group.onReport(member, said);
        return group.canDropMember(member);
    }

    @Override
    public void close() {
        closed = true;
        node.forget(this);
        files.close();
        node.relayServer().withdraw(host.gpid(), load.state().loadId());
        group.close();
        teller.close();
        priority.close();
        staging.stop();
        StagingAttempt running = work;
        if (running != null) {
            running.stop();
        }
        slot.releaseAfter(ended());
        // Only after the work has ended, because work that has just started may still reserve space.
        var unused = ended().whenComplete((nothing, failure) ->
                node.reservations(host.loadDirectory()).releaseBelow(host.loadDirectory()));
    }

    @Override
    public CompletableFuture<?> ended() {
        StagingAttempt running = work;
        return running == null ? staging.ended() : CompletableFuture.allOf(running.ended(), staging.ended());
    }

    // ---- Transitions and effects

    private void applyOutcome(MemberLoadOutcome outcome, String why) {
        if (closed) {
            return;
        }
        MemberState before = load.state();
        for (MemberState next : outcome.passed()) {
            if (!next.name().equals(before.name())) {
                LOG.info("{}: load {} {} -> {} ({})", host.gpid(), next.loadId(), before.name(), next.name(), why);
                node.counts().reached(next);
            }
            before = next;
        }
        load = outcome.next();
        updateMetrics();
        long switching = load.switchingLoadId();
        priority.follow(
                switching, switching != 0 && load.isToPublish() && host.view().isPrimary());
        boolean isStagingChanged = staging.follow(load.findOrderToStagePublish());
        outcome.effects().forEach(this::perform);
        if (!outcome.passed().isEmpty() || isStagingChanged) {
            teller.reportNow();
        }
    }

    private void reportNow() {
        teller.reportNow();
    }

    /** Updates the load metrics after a state change. */
    private void updateMetrics() {
        if (!closed) {
            node.recordState(this, load);
        }
    }

    /** Fails this replica if its node blocks the load, so that another node can replace it. It may return as a learner and retry. */
    private void failIfNodeBlocksLoad() {
        load.findNodeLocalFailure().or(staging::findNodeLocalFailure).ifPresent(host::failReplica);
    }

    private void perform(MemberEffect effect) {
        if (effect instanceof MemberEffect.RequestSlot request) {
            slot.request(
                    request.order().priority(),
                    granted -> onLoop(() -> {
                        if (slot.isCurrent(granted)) {
                            applyOutcome(load.onWork(MemberState::onSlot), "download slot acquired");
                        }
                    }));
        } else if (effect instanceof MemberEffect.ReleaseSlot) {
            slot.release();
        } else if (effect instanceof MemberEffect.Fetch fetch) {
            begin(fetch.order(), fetch.attempt(), false, relay(fetch.order())).startFetch();
        } else if (effect instanceof MemberEffect.CheckGeneration look) {
            checkGenerationRetained(look);
        } else if (effect instanceof MemberEffect.Verify verify) {
            begin(verify.order(), verify.attempt(), true, Relay.NONE)
                    .startVerify(set -> onLoop(() -> files.onStaged(set)));
        } else if (effect instanceof MemberEffect.Stop) {
            if (work != null) {
                work.stop();
            }
        } else if (effect instanceof MemberEffect.Delete delete) {
            delete(delete.upToLoadId());
        } else if (effect instanceof MemberEffect.Prepare prepare) {
            prepare(publish(prepare.order()));
        } else if (effect instanceof MemberEffect.Flush flush) {
            host.flushSoon(flush.decree());
        } else if (effect instanceof MemberEffect.SetTimer set) {
            host.loop().schedule(set.afterMs(), () -> {
                // The replica may be closed by now, and can then no longer be queried.
                if (!closed) {
                    applyOutcome(load.onTimer(set.timer(), host), "timer expired");
                }
            });
        } else {
            throw new IllegalStateException("unhandled effect " + effect);
        }
    }

    private StagingAttempt begin(LoadOrder order, long attempt, boolean verifies, Relay relay) {
        StagingAttempt begun = new StagingAttempt(
                node,
                host.gpid(),
                host.self(),
                order,
                files.disk(),
                listener(attempt, verifies),
                host::findBehindConflict,
                relay);
        work = begun;
        return begun;
    }

    private Relay relay(LoadOrder fetched) {
        return new GroupRelay(
                () -> place,
                RelayFileServer.transport(host, fetched.loadId(), fetched.manifestDigest()),
                node.clock(),
                GroupRelay.TIMEOUT_MS);
    }

    private void checkGenerationRetained(MemberEffect.CheckGeneration look) {
        long generation = publish(look.order()).rollbackTo();
        boolean isKept = host.keepsGeneration(generation);
        onWork(state -> state.onGenerationChecked(look.attempt(), generation, isKept), "generation " + generation);
    }

    private void prepare(Publish publish) {
        group.onPreparing(publish.loadId());
        host.preparePublish(publish, stagedFiles(publish), error -> {
            if (error != null) {
                LOG.info(
                        "{}: could not prepare load {} ahead of its publish: {}",
                        host.gpid(),
                        publish.loadId(),
                        error.getMessage());
            }
            group.onPrepared(publish.loadId());
        });
    }

    private void delete(long upToLoadId) {
        teller.onProgress(null);
        files.delete(upToLoadId, staging.ended(), failure -> {
            if (failure != null) {
                LOG.warn("{}: the staged files of load {} cannot be deleted yet", host.gpid(), upToLoadId, failure);
            }
            onLoop(() -> applyOutcome(
                    failure == null ? load.onDeleted(upToLoadId, host) : load.onNotDeleted(upToLoadId),
                    failure == null ? "deleted" : "not deleted"));
        });
    }

    private StagingAttempt.Listener listener(long attempt, boolean verifies) {
        return new StagingAttempt.Listener() {
            @Override
            public void onManifest(FileTotals totals) {
                onWork(state -> state.onManifest(attempt, totals), "manifest read");
            }

            @Override
            public void onProgress(DownloadProgress now) {
                onLoop(() -> {
                    if (load.state().attempt() == attempt) {
                        slot.onProgress();
                        teller.onProgress(now);
                    }
                });
            }

            @Override
            public void onDone() {
                onWork(state -> verifies ? state.onVerified(attempt) : state.onFetched(attempt), "done");
            }

            @Override
            public void onFailed(LoadError error, boolean ofNode) {
                onWork(state -> state.onFailed(attempt, error, ofNode), error.message());
            }

            @Override
            public void onStopped() {
                onWork(state -> state.onStopped(attempt), "stopped");
            }
        };
    }

    private void onWork(Function<MemberState, MemberTransition> event, String why) {
        onLoop(() -> applyOutcome(load.onWork(event), why));
    }

    private void onLoop(Runnable task) {
        host.loop().execute(() -> {
            if (!closed) {
                task.run();
            }
        });
    }

    static Publish publish(LoadOrder order) {
        return new Publish(order.loadId(), MutationCodec.mode(order.mode()), order.epoch(), order.manifestDigest());
    }
}
