package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.group.GroupOrder;
import dev.sluice.bulkload.load.group.GroupProgress;
import dev.sluice.common.Ballot;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.LoadProgressReply;

/** Checks the ballot of load messages between replicas and passes them to {@link ReplicaLoads}. Confined to the replica's event loop. */
final class GroupLoadReceiver {
    private final RoleHost replica;
    private final ReplicaLoads loads;

    GroupLoadReceiver(RoleHost replica, ReplicaLoads loads) {
        this.replica = replica;
        this.loads = loads;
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

    private ErrorCode refusal(Ballot ballot) {
        if (replica.isClosed()) {
            return ErrorCode.ERR_INVALID_STATE;
        }
        return ballot.isOlderThan(replica.role().configuration().ballot())
                ? ErrorCode.ERR_VERSION_OUTDATED
                : ErrorCode.ERR_OK;
    }
}
