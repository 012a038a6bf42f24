package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.checkpoint.UploadedSet;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SavedApp;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.store.CheckpointDirectory;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.load.Nodes;
import dev.sluice.meta.load.StoreExecutors;
import dev.sluice.meta.node.ReportListener;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.CheckpointRecord.SaveEnded;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.SaveOrder;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the saves of all apps while this server leads: has every partition written by a member, and makes their files a set.
 * Belongs to the leader's event loop.
 */
public final class CheckpointDriver implements StateListener, ReportListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointDriver.class);

    /** Until when every member that can be reached has heard that a save has ended. */
    private static final long LAST_FILES_MS = 5_000;

    /** Beyond the time for which a store is asked again. */
    private static final long STANDSTILL_MS = 600_000;

    private static final long RETRY_MS = 1_000;
    private static final long LOOK_MS = 60_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final BlockStores stores;
    private final StoreExecutors storeThreads;
    private final Nodes nodes;
    private final Map<Integer, Running> running = new HashMap<>();
    private final StopSignal closing = new StopSignal();
    private boolean leading;
    private long leadingTerm;

    /** A save that this leader drives. */
    private static final class Running {
        private final Writers writers;
        private CheckpointRun save;
        /** Of what this leader does in the store: another may lead by then. */
        private final StopSignal stop = new StopSignal();

        private boolean isCompleting;

        private Running(CheckpointRun save, int partitionCount, long standstillMs) {
            this.writers = new Writers(save.epoch(), partitionCount, standstillMs);
            this.save = save;
        }
    }

    /**
     * A driver of the saves of the group that this server leads.
     *
     * @param storeThreads run what waits for a store
     */
    public CheckpointDriver(
            MetaLeader leader, EventLoop loop, BlockStores stores, StoreExecutors storeThreads, Nodes nodes) {
        this.leader = leader;
        this.loop = loop;
        this.stores = stores;
        this.storeThreads = storeThreads;
        this.nodes = nodes;
    }

    /** What that node is to write of a partition; empty for all but one of its members. */
    public Optional<SaveOrder> findOrder(Gpid gpid, HostPort node) {
        Running save = running.get(gpid.appId());
        if (save == null
                || !node.equals(save.writers.partition(gpid.partitionIndex()).writer())) {
            return Optional.empty();
        }
        SaveOrder order = new SaveOrder(
                save.save.epoch(),
                save.save.provider(),
                save.save.root(),
                save.save.appName(),
                save.writers.partition(gpid.partitionIndex()).attempt());
        CheckpointParents.addTo(order, leader.state(), save.save, gpid.partitionIndex());
        return Optional.of(save.save.isPaused() ? order.setPaused(true) : order);
    }

    /** How far it is, or how it ended. */
    BackupItem describe(MetaState state, CheckpointRun save) {
        BackupItem item = CheckpointView.of(state, save);
        Running known = running.get(save.appId());
        return known != null && known.save.equals(save)
                ? CheckpointView.with(item, save, known.writers, loop.nowMs())
                : item;
    }

    /** True once nothing is to be written any more, and the description is on its way. */
    boolean isCompleting(CheckpointRun save) {
        Running known = running.get(save.appId());
        return known != null && known.save.epoch() == save.epoch() && known.isCompleting;
    }

    @Override
    public void onLeading(long term, MetaState state) {
        leading = true;
        // The leader before may not have come to that.
        state.saves().stream()
                .filter(save -> !save.isUnderWay() && !save.failure().isEmpty())
                .forEach(save -> tidy(save, UploadedSet::delete));
        follow(state);
        lookAgain(term);
    }

    /** Who writes may stand still without a word. */
    private void lookAgain(long term) {
        leadingTerm = term;
        loop.schedule(LOOK_MS, () -> {
            if (leading && leadingTerm == term) {
                follow(leader.state());
                lookAgain(term);
            }
        });
    }

    @Override
    public void onLeadershipLost() {
        leading = false;
        running.values().forEach(save -> save.stop.stop());
        running.clear();
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
        if (leading && !(after.saves().isEmpty() && running.isEmpty())) {
            follow(after);
        }
    }

    @Override
    public void onStandingChanged(HostPort node) {
        if (leading) {
            follow(leader.state());
        }
    }

    @Override
    public void onReport(HostPort node, long incarnation, ReplicaReport report) {
        Gpid gpid = Wire.gpid(report.getGpid());
        Running save = running.get(gpid.appId());
        if (save != null
                && report.isSetSave()
                && save.writers.hear(gpid.partitionIndex(), node, report.getSave(), loop.nowMs())) {
            follow(leader.state());
        }
    }

    private void follow(MetaState state) {
        Set<Integer> underWay = new HashSet<>();
        for (CheckpointRun save : state.saves()) {
            if (save.isUnderWay()) {
                underWay.add(save.appId());
                follow(state, save);
            }
        }
        for (Running known : List.copyOf(running.values())) {
            if (!underWay.contains(known.save.appId())) {
                running.remove(known.save.appId());
                onEnded(state, known);
            }
        }
    }

    private void onEnded(MetaState state, Running ended) {
        CheckpointRun save = ended.save;
        ended.stop.stop();
        nodes.tell(
                state.partitionsOf(save.appId()).stream().map(Partition::gpid).toList());
        // Another may have begun since, or the app is gone: then the store tells.
        String failure = state.findSave(save.appId())
                .filter(now -> now.epoch() == save.epoch())
                .map(CheckpointRun::failure)
                .orElse("no result is known any more");
        LOG.info(
                "app {}: checkpoint {} {}",
                save.appId(),
                save.epoch(),
                failure.isEmpty() ? "is complete" : "ended without a result: " + failure);
        // Of a checkpoint that is complete only what others wrote in vain is needless; of any other all is, described
        // or not. Where the
        // journal does not say which it is, the store does.
        Tidying tidying = state.findSave(save.appId())
                .filter(now -> now.epoch() == save.epoch())
                .<Tidying>map(now -> !now.failure().isEmpty() ? UploadedSet::delete : UploadedSet::deleteNeedless)
                .orElse(UploadedSet::tidy);
        tidy(save, tidying);
        // A member that has not heard of it yet may just be bringing its last file.
        loop.schedule(LAST_FILES_MS, () -> tidy(save, tidying));
    }

    private void follow(MetaState state, CheckpointRun save) {
        App app = state.requireApp(save.appId());
        Running known = running.get(save.appId());
        if (known == null || known.save.epoch() != save.epoch()) {
            if (known != null) {
                onEnded(state, known);
            }
            known = new Running(
                    save,
                    app.partitionCount(),
                    STANDSTILL_MS + stores.retryMs(save.provider()).orElse(0));
            known.writers.pause(save.isPaused(), loop.nowMs());
            running.put(save.appId(), known);
        }
        if (known.isCompleting) {
            return;
        }
        if (known.save.isPaused() != save.isPaused()) {
            known.save = save;
            known.writers.pause(save.isPaused(), loop.nowMs());
            nodes.tell(state.partitionsOf(save.appId()).stream()
                    .map(Partition::gpid)
                    .toList());
        }
        Optional<String> failure = app.isAvailable() ? known.writers.failure() : Optional.of("the app was dropped");
        if (failure.isPresent()) {
            known.isCompleting = true;
            end(known, failure.get(), 0, 0);
            return;
        }
        List<Partition> partitions = state.partitionsOf(save.appId());
        List<Gpid> changed = known
                .writers
                .choose(partitions.stream().map(Partition::configuration).toList(), nodes::isLive, loop.nowMs())
                .stream()
                .map(index -> new Gpid(save.appId(), index))
                .toList();
        if (!changed.isEmpty()) {
            nodes.tell(changed);
        }
        List<String> digests = known.writers.written().orElse(null);
        if (digests != null) {
            known.isCompleting = true;
            complete(known, app, digests);
        }
    }

    private void complete(Running known, App app, List<String> digests) {
        CheckpointRun save = known.save;
        BulkLoadInfo info = new BulkLoadInfo(BulkLoadInfo.UNBOUND, save.appName(), app.partitionCount())
                .withSavedApp(new SavedApp(save.epoch(), app.maxReplicaCount(), app.envs()));
        long parentEpoch = CheckpointParents.checkpointOf(leader.state(), save);
        String clusterId = leader.state().clusterId();
        storeThreads
                .of(save.provider(), StoreExecutors.owner(save.root(), save.appName()))
                .execute(() -> {
                    try {
                        List<Manifest> manifests =
                                set(save, clusterId, known.stop).complete(info, digests, parentEpoch);
                        long rows = manifests.stream()
                                .mapToLong(manifest -> manifest.rows().orElse(0))
                                .sum();
                        long bytes = manifests.stream()
                                .mapToLong(Manifest::totalBytes)
                                .sum();
                        loop.execute(() -> end(known, "", rows, bytes));
                    } catch (IOException | SourceException | RuntimeException e) {
                        LOG.warn("app {}: checkpoint {} could not be completed", save.appId(), save.epoch(), e);
                        loop.execute(() -> end(known, "it could not be completed: " + e.getMessage(), 0, 0));
                    } catch (Error e) {
                        loop.execute(() -> end(known, "it could not be completed: " + e, 0, 0));
                        throw e;
                    }
                });
    }

    private UploadedSet set(CheckpointRun save, String clusterId, StopSignal stop) throws SourceException {
        BlockStore store = stores.require(save.provider());
        FileSetLocation location = CheckpointDirectory.location(save.root(), save.epoch(), save.appName());
        return new UploadedSet(store, location, new Patience(store, stop), clusterId);
    }

    /** Records it, and tries again until that is done: nothing else goes on before. What another leadership has begun is not its concern. */
    private void end(Running known, String failure, long rows, long bytes) {
        CheckpointRun save = known.save;
        if (!isCurrent(known)) {
            return;
        }
        var unused = leader.submit((state, wallMs) -> isCurrent(known)
                        ? endOf(state, save, leader.clock().laterMs(), failure, rows, bytes)
                        : Decision.reply(false))
                .exceptionally(refused -> {
                    LOG.warn(
                            "app {}: the end of checkpoint {} is not recorded yet",
                            save.appId(),
                            save.epoch(),
                            refused);
                    loop.schedule(RETRY_MS, () -> end(known, failure, rows, bytes));
                    return false;
                });
    }

    @SuppressWarnings("ReferenceEquality") // one of another leadership may be equal
    private boolean isCurrent(Running known) {
        return running.get(known.save.appId()) == known;
    }

    /** What ends a save if it is still under way. */
    static Decision<Boolean> endOf(
            MetaState state, CheckpointRun save, long wallMs, String failure, long rows, long bytes) {
        boolean isUnderWay = state.findSave(save.appId())
                .filter(now -> now.epoch() == save.epoch() && now.isUnderWay())
                .isPresent();
        return isUnderWay
                ? Decision.record(
                        true, new SaveEnded(save.appId(), save.epoch(), Math.max(1, wallMs), failure, rows, bytes))
                : Decision.reply(false);
    }

    private interface Tidying {
        void tidy(UploadedSet set) throws IOException, SourceException;
    }

    /** Deletes what nobody needs, once the end is recorded. */
    private void tidy(CheckpointRun save, Tidying tidying) {
        String clusterId = leader.state().clusterId();
        storeThreads
                .of(save.provider(), StoreExecutors.owner(save.root(), save.appName()))
                .execute(() -> {
                    try {
                        tidying.tidy(set(save, clusterId, closing));
                    } catch (IOException | SourceException | RuntimeException e) {
                        LOG.warn(
                                "app {}: needless files of checkpoint {} could not all be deleted: {}",
                                save.appId(),
                                save.epoch(),
                                e.getMessage());
                    }
                });
    }

    @Override
    public void close() {
        closing.stop();
    }
}
