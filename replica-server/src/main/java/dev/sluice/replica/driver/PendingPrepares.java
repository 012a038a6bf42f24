package dev.sluice.replica.driver;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import dev.sluice.replica.learn.CheckpointInstaller;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.Prepare;
import dev.sluice.replica.replication.PrepareAnswer;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.replica.storage.ReplicaStorage;
import dev.sluice.wire.internal.PrepareReply;
import java.util.HashMap;
import java.util.Map;

/** Tracks the received prepares that still await a reply. Confined to the replica's event loop. */
final class PendingPrepares {
    private final ReplicaStorage storage;
    private final long incarnation;
    private final RoleHost replica;
    private final CheckpointInstaller installer;
    private final Map<Long, Responder<PrepareReply>> unanswered = new HashMap<>();
    private long lastToken;

    PendingPrepares(ReplicaStorage storage, long incarnation, RoleHost replica, CheckpointInstaller installer) {
        this.installer = installer;
        this.storage = storage;
        this.incarnation = incarnation;
        this.replica = replica;
    }

    void onPrepare(Prepare prepare, Responder<PrepareReply> responder) {
        if (replica.isClosed() || installer.isInProgress()) {
            responder.fail(ErrorCode.ERR_INVALID_STATE);
            return;
        }
        long token = ++lastToken;
        unanswered.put(token, responder);
        try {
            replica.perform(
                    replica.role().onPrepare(token, prepare, storage.loop().nowMs()));
        } catch (RuntimeException | Error e) {
            unanswered.remove(token); // the caller sends the error reply
            throw e;
        }
    }

    void answer(Effect.Answer effect) {
        if (storage.applier().isBehind() && effect.answer().outcome() == PrepareAnswer.Outcome.OK) {
            // Backpressure: delay the reply so that the primary sends no faster than this replica applies.
            storage.applier().runAfterQueued(() -> answerNow(effect));
        } else {
            answerNow(effect);
        }
    }

    private void answerNow(Effect.Answer effect) {
        Responder<PrepareReply> responder = unanswered.remove(effect.token());
        if (responder == null) {
            return;
        }
        if (storage.health().isDiskFailing()) {
            // Appear unreachable, so that the group continues without this replica. Otherwise it would block writes
            // forever.
            responder.fail(ErrorCode.ERR_DISK_INSUFFICIENT);
        } else {
            responder.reply(
                    GroupMessages.reply(effect.answer(), storage.health().isNearlyFull(), incarnation));
        }
    }

    /** Fails all pending prepares, whose replies wait for mutations that will not be applied. */
    void refuse() {
        unanswered.values().forEach(responder -> responder.fail(ErrorCode.ERR_INVALID_STATE));
        unanswered.clear();
    }
}
