package dev.sluice.meta.epoch;

import dev.sluice.bulkload.load.app.AppPhase;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.node.ReportListener;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppRecord;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.PartitionRecord.PartitionsConfigured;
import dev.sluice.wire.internal.EndedEpoch;
import dev.sluice.wire.internal.EpochOrder;
import dev.sluice.wire.internal.EpochOrders;
import dev.sluice.wire.internal.NodeStreamDown;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.ReplicaRole;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Has the partitions of each app end epochs while this server leads: every so often, as the app's envs say, or when somebody asks.
 * Belongs to the leader's event loop.
 */
public final class EpochDriver implements StateListener, ReportListener {
    /** The format version from which replicas know marks. */
    static final int SINCE = 6;

    private static final long TICK_MS = 50;
    /** What was said may have been lost. */
    private static final long REPEAT_MS = 1_000;

    /** An epoch that has not ended everywhere by then is followed by another: partitions that went on alone are too far apart. */
    private static final long PATIENCE_MS_MIN = 5_000;

    private static final long PATIENCE_MS_MAX = 160_000;

    /** A new leader has heard of all partitions by then. If they have not ended the same epoch, they end another one. */
    private static final long UNEVEN_MS_MAX = 2_000;

    /** More epochs than an earlier leader can have given without this one hearing of them. */
    private static final long UNHEARD_EPOCHS_MAX = 128;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final Consumer<NodeStreamDown> nodes;
    private final Map<Integer, Driven> apps = new HashMap<>();
    private final List<Waiting> waiting = new ArrayList<>();
    private final Set<Integer> toTell = new HashSet<>();
    private long term;
    private long newest;
    /** Epochs up to here are skipped, because an earlier leader may have given them. */
    private long skippedTo;
    /** Apps have changed since they were looked at. */
    private boolean isStale;

    /** An app whose epochs are of interest. */
    private static final class Driven {
        private final AppEpochs epochs;
        private long intervalMs;
        /** Epochs that are kept, and until when. */
        private Map<Long, Long> kept = Map.of();

        /** Whoever names no epoch reads at the committed one, which all its primaries have to have. */
        private boolean readsCommitted;

        /** One is to end as soon as it can. */
        private boolean isCalledFor;

        private long unevenSinceMs;
        private long lastTurn;
        private long wantedAtMs;
        private long toldAtMs;
        private long patienceMs = PATIENCE_MS_MIN;

        private Driven(int partitionCount, long nowMs) {
            this.epochs = new AppEpochs(partitionCount);
            this.unevenSinceMs = nowMs;
        }

        private boolean isAnyOver(long wallMs) {
            return kept.values().stream().anyMatch(untilMs -> untilMs <= wallMs);
        }
    }

    /** Somebody who asked for an epoch of these apps. */
    private static final class Waiting {
        private final Set<Integer> apps;
        private final long deadlineMs;
        private final CompletableFuture<Long> done = new CompletableFuture<>();
        /** 0 until one has begun for it. */
        private long epoch;

        private Waiting(Set<Integer> apps, long deadlineMs) {
            this.apps = apps;
            this.deadlineMs = deadlineMs;
        }
    }

    /** @param nodes sends a frame to every replica server that lives */
    public EpochDriver(MetaLeader leader, EventLoop loop, Consumer<NodeStreamDown> nodes) {
        this.leader = leader;
        this.loop = loop;
        this.nodes = nodes;
    }

    /** The newest epoch that was given, heard of or skipped. The next one must be higher. */
    public long newest() {
        return Math.max(newest, skippedTo);
    }

    /**
     * Marks are not journaled, and only the clock keeps the epochs of two leaders apart. While epochs are ahead of the clock, both
     * would count on from the same one, and give one number to a mark and a publish. So this leader leaves a gap. The gap depends on
     * the term, because the next leader may count on from the same epoch too.
     */
    private void skipAfter(long epochOfEarlierLeader) {
        if (epochOfEarlierLeader > loop.wallMs()) {
            skippedTo = Math.max(skippedTo, epochOfEarlierLeader + UNHEARD_EPOCHS_MAX * (1 + term % 8));
        }
    }

    @Override
    public void onLeading(long newTerm, MetaState state) {
        term = newTerm;
        skipAfter(Math.max(newest, state.loads().lastTick()));
        isStale = true;
        tick(newTerm);
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
        isStale |= records.stream().anyMatch(AppRecord.class::isInstance);
        for (MetaRecord record : records) {
            if (record instanceof PartitionsConfigured changed) {
                // A new primary may have no epoch to read at.
                changed.configurations()
                        .forEach(configuration -> callFor(configuration.gpid().appId()));
            }
        }
    }

    private void callFor(int appId) {
        Driven app = apps.get(appId);
        if (app != null) {
            app.isCalledFor |= app.readsCommitted;
        }
    }

    @Override
    public void onLeadershipLost() {
        term = 0;
        apps.clear();
        toTell.clear();
        List<Waiting> unanswered = List.copyOf(waiting);
        waiting.clear();
        unanswered.forEach(each -> each.done.complete(0L));
    }

    @Override
    public void onReport(HostPort node, long incarnation, ReplicaReport report) {
        if (report.getRole() == ReplicaRole.PRIMARY && report.getEpoch() > 0) {
            Gpid gpid = Wire.gpid(report.getGpid());
            onEnded(node, gpid.appId(), report.getEpoch(), List.of(gpid.partitionIndex()));
        }
    }

    @Override
    public void onEpochEnded(HostPort node, EndedEpoch ended) {
        onEnded(node, ended.getAppId(), ended.getEpoch(), ended.getPartitions());
    }

    /** It has to hear what is committed and kept, and may have lost its snapshots. */
    @Override
    public void onStandingChanged(HostPort node) {
        toTell.addAll(apps.keySet());
        apps.keySet().forEach(this::callFor);
    }

    /**
     * A primary that was replaced, and has not heard of it, knows older epochs. A new leader that believed it would take one of those for
     * the newest that is committed.
     */
    private void onEnded(HostPort node, int appId, long epoch, List<Integer> partitions) {
        if (epoch > Math.max(newest, leader.state().loads().lastTick())) {
            skipAfter(epoch);
        }
        newest = Math.max(newest, epoch);
        Driven app = driven(appId);
        List<Integer> led = partitions.stream()
                .filter(index -> isPrimary(node, new Gpid(appId, index)))
                .toList();
        if (app != null && app.epochs.onEnded(led, epoch, loop.nowMs())) {
            app.patienceMs = PATIENCE_MS_MIN;
            toTell.add(appId);
            answer();
            beginWaiting();
            tell();
        }
    }

    private boolean isPrimary(HostPort node, Gpid gpid) {
        return leader.state()
                .findPartition(gpid)
                .filter(partition -> node.equals(partition.configuration().primary()))
                .isPresent();
    }

    private @Nullable Driven driven(int appId) {
        Driven known = apps.get(appId);
        if (known == null) {
            App app = leader.state().findApp(appId).filter(App::isAvailable).orElse(null);
            if (app != null) {
                known = new Driven(app.partitionCount(), loop.nowMs());
                apps.put(appId, known);
            }
        }
        return known;
    }

    private void tick(long mine) {
        if (term != mine || term == 0) {
            return;
        }
        loop.schedule(TICK_MS, () -> tick(mine));
        MetaState state = leader.state();
        if (state.format() < SINCE) {
            return;
        }
        long wallMs = leader.clock().lastAgreedMs();
        if (isStale || apps.values().stream().anyMatch(app -> app.isAnyOver(wallMs))) {
            isStale = false;
            look(state);
        }
        Set<Integer> due = new HashSet<>();
        apps.forEach((appId, app) -> {
            if (!isPublishing(state, appId) && isDue(app)) {
                due.add(appId);
            } else if (app.epochs.isUnderWay() && loop.nowMs() - app.toldAtMs >= REPEAT_MS) {
                toTell.add(appId);
            }
        });
        if (!due.isEmpty()) {
            begin(state, due);
        }
        beginWaiting();
        tell();
        giveUpWaiting();
    }

    /** Takes up what the envs say, and forgets apps that are gone. */
    private void look(MetaState state) {
        apps.keySet()
                .removeIf(appId -> state.findApp(appId).filter(App::isAvailable).isEmpty());
        long agreedMs = leader.clock().lastAgreedMs();
        for (App app : state.apps()) {
            long intervalMs = EpochEnvs.intervalMs(app.envs());
            boolean isOfInterest = intervalMs > 0 || EpochEnvs.readsCommitted(app.envs()) || apps.containsKey(app.id());
            Driven driven = app.isAvailable() && isOfInterest ? driven(app.id()) : null;
            if (driven != null) {
                driven.intervalMs = intervalMs;
                driven.readsCommitted = EpochEnvs.readsCommitted(app.envs());
                Map<Long, Long> kept = EpochEnvs.kept(app.envs(), agreedMs);
                if (!kept.equals(driven.kept)) {
                    driven.kept = kept;
                    toTell.add(app.id());
                }
            }
        }
    }

    /** Apps with the same interval have their turns, and so their epochs, together. */
    private boolean isDue(Driven app) {
        if (app.epochs.isUnderWay()) {
            if (loop.nowMs() - app.wantedAtMs < app.patienceMs) {
                return false;
            }
            app.patienceMs = Math.min(PATIENCE_MS_MAX, 2 * app.patienceMs);
            return true;
        }
        if (!app.epochs.isUneven()) {
            app.unevenSinceMs = loop.nowMs();
        }
        return app.isCalledFor
                || loop.nowMs() - app.unevenSinceMs >= UNEVEN_MS_MAX
                || (app.intervalMs > 0 && loop.wallMs() / app.intervalMs != app.lastTurn);
    }

    /** Its partitions take the new rows in turn, now or within moments: an epoch in between would have some of them. */
    static boolean isPublishing(MetaState state, int appId) {
        return state.loads()
                .find(appId)
                .filter(load ->
                        load.phase() instanceof AppPhase.Downloaded || load.phase() instanceof AppPhase.Ingesting)
                .isPresent();
    }

    private long begin(MetaState state, Set<Integer> which) {
        long epoch = state.loads().nextTick(Math.max(loop.wallMs(), newest() + 1));
        newest = epoch;
        for (int appId : which) {
            Driven app = driven(appId);
            if (app != null) {
                app.epochs.want(epoch);
                app.isCalledFor = false;
                app.wantedAtMs = loop.nowMs();
                app.lastTurn = app.intervalMs == 0 ? 0 : loop.wallMs() / app.intervalMs;
                toTell.add(appId);
            }
        }
        return epoch;
    }

    private void tell() {
        MetaState state = leader.state();
        List<EpochOrder> orders = new ArrayList<>();
        for (int appId : toTell) {
            Driven app = apps.get(appId);
            if (app != null) {
                app.toldAtMs = loop.nowMs();
                long wanted = isPublishing(state, appId) ? 0 : app.epochs.wanted();
                orders.add(new EpochOrder(appId, wanted, app.epochs.committed()).setKept(keptOf(app)));
            }
        }
        toTell.clear();
        if (!orders.isEmpty() && state.format() >= SINCE) {
            nodes.accept(new NodeStreamDown().setEpochs(new EpochOrders(term, orders)));
        }
    }

    /** Epochs are kept where somebody said so, and the committed one where there is always one to be read. */
    private static Set<Long> keptOf(Driven app) {
        Set<Long> kept = new HashSet<>(app.kept.keySet());
        if (app.readsCommitted || app.intervalMs > 0) {
            kept.add(app.epochs.committed());
        }
        return kept;
    }

    /**
     * Has these apps end one epoch; the future has it once it is committed in all of them, or 0 if that has not come about until the
     * deadline. Who asks while one is under way gets the next, together with all others who do.
     */
    CompletableFuture<Long> mark(Set<Integer> which, long timeoutMs) {
        Waiting asked = new Waiting(which, loop.nowMs() + timeoutMs);
        waiting.add(asked);
        which.forEach(this::driven);
        beginWaiting();
        tell();
        return asked.done;
    }

    private void beginWaiting() {
        MetaState state = leader.state();
        List<Waiting> ready = waiting.stream()
                .filter(asked -> asked.epoch == 0 && asked.apps.stream().noneMatch(appId -> isBusy(state, appId)))
                .toList();
        if (!ready.isEmpty()) {
            Set<Integer> which = new HashSet<>();
            ready.forEach(asked -> which.addAll(asked.apps));
            long epoch = begin(state, which);
            ready.forEach(asked -> asked.epoch = epoch);
        }
    }

    private boolean isBusy(MetaState state, int appId) {
        Driven app = apps.get(appId);
        return isPublishing(state, appId) || (app != null && app.epochs.isUnderWay());
    }

    private void answer() {
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting asked = each.next();
            // One that took too long was followed by another, the same for all that are behind.
            Optional<Long> common =
                    asked.epoch == 0 ? Optional.empty() : common(asked.apps).filter(epoch -> epoch >= asked.epoch);
            if (common.isPresent()) {
                each.remove();
                asked.done.complete(common.get());
            }
        }
    }

    private void giveUpWaiting() {
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting asked = each.next();
            if (loop.nowMs() >= asked.deadlineMs) {
                each.remove();
                asked.done.complete(0L);
            }
        }
    }

    /** The newest epoch that is committed in all of these apps, as far as is remembered. */
    Optional<Long> common(Set<Integer> which) {
        Set<Long> shared = null;
        for (int appId : which) {
            Driven app = apps.get(appId);
            Set<Long> committed = app == null ? Set.of() : app.epochs.readable(loop.nowMs());
            if (shared == null) {
                shared = new HashSet<>(committed);
            } else {
                shared.retainAll(committed);
            }
        }
        return shared == null ? Optional.empty() : shared.stream().max(Long::compare);
    }

    /** What is known of an app's epochs; empty if nothing is. */
    Optional<AppEpochs> find(int appId) {
        return Optional.ofNullable(apps.get(appId)).map(app -> app.epochs);
    }
}
