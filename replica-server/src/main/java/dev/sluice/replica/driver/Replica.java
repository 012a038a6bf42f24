package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.wire.LoadWire;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.RestoreEnvs;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.atomic.AtomicWrite;
import dev.sluice.replica.compaction.CompactionView;
import dev.sluice.replica.disk.DiskHeadroom;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.epoch.StoredEpochs;
import dev.sluice.replica.learn.CheckpointInstaller;
import dev.sluice.replica.learn.LearnRequester;
import dev.sluice.replica.learn.LearnResponder;
import dev.sluice.replica.learn.Lineage;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.Prepare;
import dev.sluice.replica.replication.RecentMutations;
import dev.sluice.replica.replication.Role;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.replica.storage.Applier;
import dev.sluice.replica.storage.EngineRecovery;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.replica.storage.EngineSwap;
import dev.sluice.replica.storage.Flusher;
import dev.sluice.replica.storage.OpenedReplica;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.ReplicaHealth;
import dev.sluice.replica.storage.ReplicaMetadataWriter;
import dev.sluice.replica.traffic.RequestCounts;
import dev.sluice.replica.upkeep.NodeScrubs;
import dev.sluice.replica.upkeep.ReplicaMaintenance;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.EpochOrder;
import dev.sluice.wire.internal.LearnReply;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.PartitionDirective;
import dev.sluice.wire.internal.PrepareReply;
import dev.sluice.wire.internal.ReplicaReport;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open replica: wires its components together and dispatches external events to them. Its state is confined to one event loop, but any
 * thread may read its {@link #rows}.
 */
public final class Replica implements Applier.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);
    private static final long TICK_MS = 100;
    /** A flush would slow the partitions that are still switching. The order to clean up, which follows the last switch, ends this delay. */
    private static final long FLUSH_AFTER_SWITCH_MS = 500;

    private final Gpid gpid;
    private final ReplicaServices services;
    /** Runs blocking I/O on this replica's disk. */
    private final Executor maintenance;

    private final EventLoop loop;
    private final ReplicaDirectory directory;
    private final MutationLog log;
    private final RecentMutations recentMutations;
    private final Lineage lineage;
    private final EngineSlot slot;
    private final ReplicaMetadataWriter metadata;
    private final Applier applier;
    private final ReplicaHealth health;
    private final Flusher flusher;
    private final EngineSwap swap;
    private final EngineRecovery engineRecovery;
    private final ReplicaLoads loads;
    private final ClientWrites writes;
    private final LearnResponder learnResponder;
    private final LearnRequester learnRequester;
    private final ReplicaMaintenance replicaMaintenance;
    private final PendingPrepares prepares;
    private final Reporter reporter;
    private final EffectPerformer performer;
    private final PartitionEpochs epochs;
    private final HistoryKeeper historyKeeper;
    private final StoredEpochs storedEpochs;
    private final CommittedReads committedReads;
    private final GroupLoadReceiver groupLoads;
    private final RoleDriver roleDriver;
    private final RequestCounts requests;
    private volatile @Nullable PartitionDirective lastDirective;
    private volatile boolean diverged;

    /**
     * Must be called on the event loop.
     *
     * @param onEpoch called on a primary for each epoch that all members have ended
     */
    public Replica(
            ReplicaServices services,
            EventLoop loop,
            ReplicaDirectory directory,
            ReplicaDirectory.Identity identity,
            OpenedReplica opened,
            Consumer<ReplicaReport> onReport,
            LongConsumer onEpoch) {
        this.gpid = identity.gpid();
        this.services = services;
        this.maintenance = services.maintenance(directory.path());
        this.loop = loop;
        this.requests = new RequestCounts(loop.nowMs());
        this.directory = directory;
        this.slot = new EngineSlot(opened.engine(), loop, this::onDamageRead);
        this.log = opened.log();
        this.metadata = new ReplicaMetadataWriter(directory, identity, maintenance);
        this.recentMutations = new RecentMutations(
                services.settings().limits(), slot.appliedDecree(), opened.uncommitted(), loop.wallMs() * 1000);
        this.lineage = new Lineage(recentMutations, log, opened.lineageBrokenAt());
        this.roleDriver = new RoleDriver(
                gpid,
                loop,
                recentMutations,
                Role.initial(
                        services.self(), recentMutations, services.settings().limits()),
                this::perform,
                this::onViewChanged,
                this::onMember);
        DiskHeadroom headroom = services.disks().headroom(directory.path());
        this.health = new ReplicaHealth(services, gpid, loop, directory.path(), log, headroom, roleDriver);
        this.committedReads = new CommittedReads(slot, recentMutations, roleDriver::view, this::reportChanged);
        this.applier = new Applier(loop, services.publishes().apply(directory.path()), opened.engine(), this);
        this.loads = services.loads().attach(new ReplicaLoadTarget(this, services, directory.load()));
        this.groupLoads = new GroupLoadReceiver(roleDriver, loads);
        this.writes = new ClientWrites(loop, roleDriver, services.agreedClock()::writeTimeMs);
        this.historyKeeper = new HistoryKeeper(services, slot, writes, roleDriver, this::reportChanged);
        this.storedEpochs =
                new StoredEpochs(services, gpid, directory.epochs(), loop, slot, roleDriver, this::reportChanged);
        this.epochs = new PartitionEpochs(slot, recentMutations, writes, roleDriver, storedEpochs::find, epoch -> {
            if (!loads.postponeForSwitch(() -> onEpoch.accept(epoch))) {
                onEpoch.accept(epoch);
            }
        });
        this.learnResponder = new LearnResponder(
                services,
                gpid,
                loop,
                log,
                recentMutations,
                lineage,
                slot,
                directory.learnerCheckpoints(),
                health::engineDamage,
                roleDriver);
        this.prepares = new PendingPrepares(loop, applier, health, services.incarnation(), roleDriver);
        this.flusher = new Flusher(
                services.settings(),
                maintenance,
                headroom,
                gpid,
                loop,
                log,
                this::onDurable,
                this::onFlushBroken,
                learnResponder::neededFrom);
        flusher.onReplayed(opened.replayedBytes());
        this.swap = new EngineSwap(services, gpid, loop, directory, slot, roleDriver);
        this.engineRecovery = new EngineRecovery(
                services, gpid, loop, directory, slot, log, applier, flusher, swap, roleDriver, this::onReadable);
        this.replicaMaintenance = new ReplicaMaintenance(
                services,
                gpid,
                loop,
                maintenance,
                directory,
                slot,
                log,
                applier,
                recentMutations,
                health,
                loads::holdsGenerations,
                this::reportChanged);
        CheckpointInstaller installer =
                new CheckpointInstaller(loop, directory, log, applier, flusher, swap, roleDriver, this::onInstalled);
        this.learnRequester = new LearnRequester(
                services,
                gpid,
                loop,
                directory.fetching(),
                roleDriver,
                () -> view().role(),
                this::applicableLoadId,
                installer,
                lineage,
                this::onDiverged);
        this.reporter = new Reporter(
                gpid,
                loop,
                recentMutations,
                lineage,
                slot,
                metadata,
                loads,
                replicaMaintenance,
                storedEpochs,
                roleDriver,
                onReport);
        this.performer = new EffectPerformer(
                services,
                gpid,
                loop,
                log,
                slot,
                flusher,
                applier,
                writes,
                prepares,
                learnResponder,
                learnRequester,
                reporter,
                roleDriver,
                roleDriver::serve);
        loop.schedule(TICK_MS, this::tick);
    }

    public Gpid gpid() {
        return gpid;
    }

    /** Thread-safe. */
    public ReplicaView view() {
        return roleDriver.view();
    }

    /** The current rows; thread-safe. An engine replaced by a checkpoint throws, and readers then reply as for a wrong role. */
    public EngineReader rows() {
        return slot.watched();
    }

    /** The storage engine; thread-safe. Read through {@link #rows}, which also reports corruption. */
    public Engine engine() {
        return slot.engine();
    }

    /** The epoch snapshots; thread-safe. */
    public PartitionEpochs epochs() {
        return epochs;
    }

    /** The client request counters; thread-safe. */
    public RequestCounts requests() {
        return requests;
    }

    public EventLoop loop() {
        return loop;
    }

    public Path path() {
        return directory.path();
    }

    /** Decree up to which mutations are known to be committed. Event loop only. */
    public long committedDecree() {
        return recentMutations.committed();
    }

    /** Decree of the last prepared mutation. Event loop only. */
    public long preparedDecree() {
        return recentMutations.prepared();
    }

    /** The progress of manual compactions; thread-safe. */
    public CompactionView compaction() {
        return replicaMaintenance.compaction().view();
    }

    /** Starts a scrub of all stored data; thread-safe. The result goes to {@link NodeScrubs#results}. */
    public void requestScrub() {
        services.scrubs().setResult(gpid, NodeScrubs.State.RUNNING, "");
        loop.execute(replicaMaintenance.scrub()::request);
        loop.execute(storedEpochs::verify);
    }

    /** Wall-clock time at which the last scrub completed, 0 if none has; thread-safe. */
    public long scrubCompletedMs() {
        return replicaMaintenance.scrub().completedMs();
    }

    /** Time without a completed scrub; thread-safe. */
    public long scrubAgeMs() {
        return replicaMaintenance.scrub().ageMs();
    }

    public boolean isClosed() {
        return roleDriver.isClosed();
    }

    public ReplicaLoads loads() {
        return loads;
    }

    /** Submits a client write; thread-safe. {@code done} runs on the loop, with the decree or with null and an error. */
    public void write(List<RowChange> rows, BiConsumer<@Nullable Long, ErrorCode> done) {
        ErrorCode refusal = refusal();
        if (refusal.isOk()) {
            writes.add(rows, done);
        } else {
            loop.execute(() -> done.accept(null, refusal));
        }
    }

    /** The latest accepted directive; thread-safe. */
    @Nullable
    public PartitionDirective lastDirective() {
        return lastDirective;
    }

    /** True if corruption was found in the engine; thread-safe. */
    public boolean isDamaged() {
        return !health.engineDamage().isEmpty();
    }

    /** True if the replica is the only member and failed because of a node problem, with its data intact; thread-safe. */
    public boolean isWaitingForNodeRecovery() {
        ReplicaView now = roleDriver.view();
        return health.hasFailedForNodeProblem()
                && now.role() == RoleName.ERROR
                && services.self().equals(now.primary())
                && now.configuration().secondaries().isEmpty();
    }

    /**
     * Submits an atomic operation, to be evaluated once all earlier writes are applied; thread-safe. {@code done} works as for {@link
     * #write(List, BiConsumer)}, but is never called if the outcome is unknown, because a client would retry after an error.
     */
    public void write(AtomicWrite operation, BiConsumer<@Nullable Long, ErrorCode> done) {
        ErrorCode refusal = refusal();
        if (refusal.isOk()) {
            writes.add(operation, done);
        } else {
            loop.execute(() -> done.accept(null, refusal));
        }
    }

    /** Returns the error with which client writes are currently rejected, or {@code ERR_OK}. */
    private ErrorCode refusal() {
        if (health.isNearlyFull()) {
            return ErrorCode.ERR_DISK_INSUFFICIENT;
        }
        // Clients retry after this error, as they do when the write queue is full.
        return applier.isBehind() ? ErrorCode.ERR_CAPACITY_EXCEEDED : ErrorCode.ERR_OK;
    }

    public void onDirective(PartitionDirective directive) {
        committedReads.beforeDirective(directive);
        if (!roleDriver.onDirective(GroupMessages.configuration(directive), directive.getApp())) {
            return;
        }
        lastDirective = directive;
        committedReads.refresh();
        storedEpochs.onEnvs(directive.getApp().getEnvs());
        RoleName role = roleDriver.role().name();
        metadata.save(directive.getApp(), roleDriver.role().configuration().ballot());
        replicaMaintenance.onCheckpointOrder(role, directive.getCheckpoint());
        if (directive.isSetLoad() && !LoadWire.isKnown(directive.getLoad())) {
            LOG.warn(
                    "{}: this release does not recognize the order for load {}; the load's local state is unchanged",
                    gpid,
                    directive.getLoad().getLoadId());
            return;
        }
        if (role == RoleName.PRIMARY) {
            LoadDirective load = directive.isSetLoad() ? directive.getLoad() : null;
            historyKeeper.onDirective(directive.getApp().getEnvs(), LoadWire.order(load));
            loads.onDirective(load);
        } else if (role == RoleName.INACTIVE && directive.isSetLoad()) {
            loads.onDirectiveWhileInactive(directive.getLoad());
        }
    }

    /** Handles the leader's epoch order. Event loop only. */
    public void onEpochs(EpochOrder order) {
        epochs.onOrder(order);
        committedReads.refresh();
    }

    /** Called when the leader's full list of directives omits this replica. */
    public void onOmittedFromDirectives() {
        roleDriver.onOmittedFromDirectives();
    }

    void onPrepare(Prepare prepare, Responder<PrepareReply> responder) {
        prepares.onPrepare(prepare, responder);
    }

    void onLearn(LearnResponder.Request request, Responder<LearnReply> responder) {
        learnResponder.onRequest(request, responder);
    }

    /**
     * The load whose publish this replica can apply from a log, 0 for none. After a restart a rollback is no longer staged, but it needs no
     * files. A corrupt primary can serve learners only from its log.
     */
    private long applicableLoadId() {
        return recentMutations
                .findUncommittedPublish()
                .filter(publish -> !slot.isVacant() && loads.isStaged(publish))
                .map(Publish::loadId)
                .orElseGet(loads::stagedLoadId);
    }

    /**
     * Called when the history conflicts with the primary's. Like a corrupt replica, this one is moved aside and learns from a checkpoint.
     */
    private void onDiverged(String message) {
        LOG.error("{}: {}; moving the replica's data aside and rebuilding it from a RocksDB checkpoint", gpid, message);
        services.corruptions().onFound(gpid);
        diverged = true;
    }

    /** True for a learner whose history conflicts with its primary's; thread-safe. */
    public boolean hasDiverged() {
        return diverged && view().role() == RoleName.LEARNER;
    }

    GroupLoadReceiver groupLoads() {
        return groupLoads;
    }

    void publish(Publish publish, BiConsumer<@Nullable Long, ErrorCode> done) {
        writes.mark(publish, done);
    }

    HistoryPin historyPin(long loadId) {
        return historyKeeper.pinOf(loadId);
    }

    /** Fails the replica because of a node problem. Its data is intact. */
    void failForNodeProblem(String message) {
        health.failForNodeProblem(message);
    }

    /** Called when the engine becomes readable, or temporarily unreadable. */
    private void onReadable(boolean readable) {
        if (readable && roleDriver.role().status().serving()) {
            performer.serve(new Effect.Serve());
        } else if (!readable) {
            epochs.onOpened();
            roleDriver.stopServing();
        }
        reportChanged();
    }

    /** Thread-safe. */
    private void onDamageRead(Engine engine, EngineException damage) {
        loop.execute(() -> health.onDamage(slot, engine, damage));
    }

    private void onFlushBroken(EngineException broken) {
        if (broken.kind() == EngineException.Kind.DAMAGE) {
            onDamageRead(slot.engine(), broken);
        } else if (broken.kind() == EngineException.Kind.DISK) {
            onDiskFailed(broken);
        }
    }

    @Override
    public void onDiskFailed(EngineException failure) {
        if (engineRecovery.onFailed()) {
            health.onDiskFailed(String.valueOf(failure.getMessage()));
        }
    }

    @Override
    public boolean isDiskFull(RuntimeException failure) {
        return health.isDiskFull(failure);
    }

    void reportChanged() {
        reporter.onChanged();
    }

    /** Builds the replica's reports to the meta leader. Event loop only. */
    public Reporter reporter() {
        return reporter;
    }

    long publishedLoadId() {
        return slot.publishedLoadId();
    }

    /** Event loop only. */
    boolean awaitsPublish(long loadId) {
        return recentMutations.mayPublishAfter(slot.appliedDecree(), loadId);
    }

    long appliedDecree() {
        return slot.appliedDecree();
    }

    /** Schedules flushes until the decree is durable. Event loop only. */
    public void flushSoon(long decree) {
        flusher.flushSoon(decree);
        loop.execute(this::flushIfDue);
    }

    private void flushIfDue() {
        if (!roleDriver.isClosed() && !slot.isVacant() && !applier.isPublishing() && !engineRecovery.isFailing()) {
            flusher.onTick(slot.engine());
        }
    }

    long durable() {
        return slot.durableDecree();
    }

    /** Stops the replica. Event loop only. {@link #release} then closes the log and the engine. */
    public void close() {
        if (roleDriver.isClosed()) {
            return;
        }
        roleDriver.close();
        loads.close();
        replicaMaintenance.close();
        storedEpochs.close();
        slot.epochs().clear();
        applier.stop();
        writes.close();
        learnResponder.close();
        prepares.refuse();
        metadata.saveHint(slot, recentMutations);
    }

    /** After {@link #close}: optionally flushes, then closes the log and the engine on the maintenance pool. */
    public CompletableFuture<Void> release(boolean flush) {
        return CompletableFuture.allOf(flusher.stop(), swap.ended(), metadata.written(), storedEpochs.idle())
                .thenRunAsync(() -> closeStorage(flush), maintenance);
    }

    private void closeStorage(boolean flush) {
        try {
            if (flush && roleDriver.role().name() != RoleName.ERROR && !slot.isVacant()) {
                slot.engine().flush();
            }
        } catch (RuntimeException e) {
            LOG.warn("{}: the final flush failed; the unflushed writes are still in the mutation log", gpid, e);
        }
        storedEpochs.release();
        log.close();
        slot.engine().close();
    }

    private void tick() {
        if (!roleDriver.isClosed()) {
            // Reschedule first, so that an exception in this tick does not stop the ticks.
            loop.schedule(TICK_MS, this::tick);
            onTick();
        }
    }

    private void onTick() {
        roleDriver.onTick();
        applier.applyQueued();
        engineRecovery.onTick();
        metadata.onTick(loop.nowMs(), slot, recentMutations);
        flushIfDue();
        replicaMaintenance.onTick(roleDriver.role().name(), roleDriver.app());
        slot.epochs().onTick();
        historyKeeper.advance();
        committedReads.refresh();
        storedEpochs.onTick(scrubCompletedMs());
        health.onTick();
        requests.onTick(loop.nowMs());
    }

    private void perform(Effect effect) {
        effect.performOn(performer);
    }

    private void onViewChanged() {
        committedReads.refresh();
        loads.onViewChanged();
        historyKeeper.advance();
    }

    private void onMember() {
        diverged = false;
        learnRequester.onMember();
        if (roleDriver.role().name() == RoleName.SECONDARY && !isDamaged()) {
            services.corruptions().onIntact(gpid);
        }
    }

    private void onInstalled(Engine installed) {
        health.onInstalled();
        lineage.onInstalled();
        engineRecovery.onFlushed();
        prepares.refuse();
        metadata.forgetHint();
        flusher.onInstalled(installed.durableDecree());
        loads.onDurable(installed.durableDecree());
    }

    @Override
    public Applier.Readiness readiness(Publish publish) {
        if (slot.engine().publishedLoadId() >= publish.loadId()) {
            return Applier.Readiness.APPLIED;
        }
        Role role = roleDriver.role();
        if (loads.isStaged(publish)) {
            boolean isPostponed = role.name() == RoleName.SECONDARY && loads.postponeForSwitch(applier::applyQueued);
            return isPostponed ? Applier.Readiness.WAIT : Applier.Readiness.READY;
        }
        boolean alone = role.name() == RoleName.PRIMARY
                && role.configuration().secondaries().isEmpty();
        return alone ? Applier.Readiness.WAIT : Applier.Readiness.IMPOSSIBLE;
    }

    @Override
    public List<Path> stagedFiles(Publish publish) {
        return loads.stagedFiles(publish);
    }

    @Override
    public void onMarked(long epoch, long decree) {
        epochs.onMarked(epoch, decree);
    }

    @Override
    public void onPublished(Publish publish, long decree) {
        LOG.info("{}: published load {} at decree {} as {}", gpid, publish.loadId(), decree, view().role());
        committedReads.onPublished(publish);
        loads.onPublished(publish, decree);
        // A concurrent flush may have reported this decree as durable before the hooks knew of the publish.
        if (!roleDriver.isClosed()) {
            loads.onDurable(slot.durableDecree());
        }
        boolean switches = publish.mode() == LoadMode.REPLACE || publish.mode() == LoadMode.ROLLBACK;
        flusher.flushAfter(switches ? FLUSH_AFTER_SWITCH_MS : 0, decree);
        reportChanged();
    }

    @Override
    public void onApplyFailed(String message) {
        // Deferred, so that the current step's other effects run first.
        loop.execute(() -> {
            roleDriver.fail(message);
            prepares.refuse();
        });
    }

    private void onDurable(long durable) {
        if (!roleDriver.isClosed()) {
            engineRecovery.onFlushed();
            loads.onDurable(durable);
        }
    }

    @Nullable
    HostPort primary() {
        return roleDriver.role().configuration().primary();
    }

    @Override
    public String toString() {
        return "replica " + gpid + " as " + roleDriver.view().role();
    }

    /** True if a rollback can return to the generation. */
    boolean keepsGeneration(long id) {
        return !replicaMaintenance.isDropping(id)
                && engine().servingOrder().wasServed(id)
                && engine().generations().stream().anyMatch(each -> each.id() == id);
    }

    boolean isBeingRestored() {
        var app = roleDriver.app();
        return app != null && RestoreEnvs.isInProgress(app.getEnvs());
    }
}
