package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.group.GroupOrder;
import dev.sluice.bulkload.load.group.GroupProgress;
import dev.sluice.bulkload.load.wire.LoadWire;
import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.replication.Role;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.Applier;
import dev.sluice.replica.storage.ReplicaStorage;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.LoadProgressReply;
import dev.sluice.wire.internal.PartitionDirective;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way down to a replica's {@link ReplicaLoads}: checks and passes on the leader's directives, the messages of other members and the
 * publishes in the log. Confined to the replica's event loop.
 */
final class LoadDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(LoadDispatcher.class);
    /** A flush would slow the partitions that are still switching. The order to clean up, which follows the last switch, ends this delay. */
    private static final long FLUSH_AFTER_SWITCH_MS = 500;

    private final ReplicaStorage storage;
    private final RoleDriver replica;
    private final HistoryKeeper historyKeeper;
    private final ReplicaLoads loads;

    LoadDispatcher(ReplicaStorage storage, RoleDriver replica, HistoryKeeper historyKeeper, ReplicaLoads loads) {
        this.storage = storage;
        this.replica = replica;
        this.historyKeeper = historyKeeper;
        this.loads = loads;
    }

    /** Takes a directive that the replica has accepted in that role. */
    void onDirective(RoleName role, PartitionDirective directive) {
        LoadDirective load = directive.isSetLoad() ? directive.getLoad() : null;
        if (load != null && !LoadWire.isKnown(load)) {
            LOG.warn(
                    "{}: this release does not recognize the order for load {}; the load's local state is unchanged",
                    storage.gpid(),
                    load.getLoadId());
        } else if (role == RoleName.PRIMARY) {
            historyKeeper.onDirective(
                    directive.getApp().getEnvs(), directive.getWritesDatedSinceMs(), LoadWire.order(load));
            loads.onDirective(load);
        } else if (role == RoleName.INACTIVE && load != null) {
            loads.onDirectiveWhileInactive(load);
        }
    }

    void onOrder(GroupOrder order, Responder<GroupLoadReply> responder) {
        ErrorCode refusal = refusal(order.ballot());
        if (refusal.isOk()) {
            responder.reply(loads.onGroupLoad(order));
        } else {
            responder.reply(new GroupLoadReply().setErr(Wire.error(refusal)));
        }
    }

    void onProgress(GroupProgress progress, Responder<LoadProgressReply> responder) {
        ErrorCode refusal = refusal(progress.ballot());
        if (refusal.isOk() && replica.role().name() != RoleName.PRIMARY) {
            refusal = ErrorCode.ERR_INVALID_STATE;
        }
        if (refusal.isOk() && loads.onProgress(progress.member(), progress.report())) {
            refusal = LoadTarget.DISPENSABLE;
        }
        responder.reply(new LoadProgressReply().setErr(Wire.error(refusal)));
    }

    /** Whether the committed publish can be applied now. */
    Applier.Readiness readiness(Publish publish) {
        if (storage.slot().engine().status().publishedLoadId() >= publish.loadId()) {
            return Applier.Readiness.APPLIED;
        }
        Role role = replica.role();
        if (loads.isStaged(publish)) {
            boolean isPostponed =
                    role.name() == RoleName.SECONDARY && loads.postponeForSwitch(storage.applier()::applyQueued);
            return isPostponed ? Applier.Readiness.WAIT : Applier.Readiness.READY;
        }
        boolean isOnlyMember = role.name() == RoleName.PRIMARY
                && role.configuration().secondaries().isEmpty();
        return isOnlyMember ? Applier.Readiness.WAIT : Applier.Readiness.IMPOSSIBLE;
    }

    void onPublished(Publish publish, long decree) {
        loads.onPublished(publish, decree);
        // A concurrent flush may have reported this decree as durable before the loads knew of the publish.
        if (!replica.isClosed()) {
            loads.onDurable(storage.slot().durableDecree());
        }
        boolean switches = publish.mode() == LoadMode.REPLACE || publish.mode() == LoadMode.ROLLBACK;
        storage.flusher().flushAfter(switches ? FLUSH_AFTER_SWITCH_MS : 0, decree);
    }

    /**
     * The load whose publish this replica can apply from a log, 0 for none. After a restart a rollback is no longer staged, but it needs no
     * files. A corrupt primary can serve learners only from its log.
     */
    long applicableLoadId() {
        return replica.recentMutations()
                .findUncommittedPublish()
                .filter(publish -> !storage.slot().isVacant() && loads.isStaged(publish))
                .map(Publish::loadId)
                .orElseGet(loads::stagedLoadId);
    }

    private ErrorCode refusal(Ballot ballot) {
        if (replica.isClosed()) {
            return ErrorCode.ERR_INVALID_STATE;
        }
        return ballot.isOlderThan(replica.role().configuration().ballot())
                ? ErrorCode.ERR_VERSION_OUTDATED
                : ErrorCode.ERR_OK;
    }
}
