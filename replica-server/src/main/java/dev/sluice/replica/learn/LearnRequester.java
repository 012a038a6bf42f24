package dev.sluice.replica.learn;

import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.LearnAnswer;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.replica.rpc.Replies;
import dev.sluice.replica.storage.ReplicaStorage;
import dev.sluice.wire.internal.LearnReply;
import dev.sluice.wire.internal.LearnRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The learner's side of learning: sends requests to the primary, handles the replies and downloads checkpoints. A download is kept, even
 * across restarts, until it is installed or the replica becomes a member.
 */
public final class LearnRequester {
    private static final Logger LOG = LoggerFactory.getLogger(LearnRequester.class);

    private final RpcClient rpc;
    private final CheckpointDownloader downloader;
    private final ReplicaStorage storage;
    private final Gpid gpid;
    /** The download directory for a checkpoint. */
    private final Path fetching;

    private final RoleHost replica;
    private final Supplier<RoleName> visibleRole;
    private final LongSupplier stagedLoadId;
    private final CheckpointInstaller installer;
    private final Lineage lineage;
    private final Consumer<String> onDiverged;
    private volatile long newestLearnId;

    /**
     * Creates the requester.
     *
     * @param visibleRole the role of the replica, for threads other than its loop
     */
    public LearnRequester(
            RpcClient rpc,
            CheckpointDownloader downloader,
            ReplicaStorage storage,
            RoleHost replica,
            Supplier<RoleName> visibleRole,
            LongSupplier stagedLoadId,
            CheckpointInstaller installer,
            Lineage lineage,
            Consumer<String> onDiverged) {
        this.rpc = rpc;
        this.downloader = downloader;
        this.storage = storage;
        this.gpid = storage.gpid();
        this.fetching = storage.directory().fetching();
        this.replica = replica;
        this.visibleRole = visibleRole;
        this.stagedLoadId = stagedLoadId;
        this.installer = installer;
        this.lineage = lineage;
        this.onDiverged = onDiverged;
    }

    public void sendRequest(Effect.RequestCatchUp effect) {
        newestLearnId = effect.catchUp().learnId();
        String refusal = storage.services().disks().refusal(fetching);
        if (refusal != null) {
            // Do not send the request, or the primary would create a checkpoint that cannot be downloaded.
            storage.loop()
                    .execute(() -> learned(
                            effect.catchUp().learnId(), new LearnAnswer.Failed("cannot start learning: " + refusal)));
            return;
        }
        LearnRequest request = GroupMessages.request(gpid, effect.catchUp(), stagedLoadId.getAsLong());
        describeHistory(request);
        CompletableFuture<LearnReply> answered = rpc.call(
                effect.primary(),
                InternalRpcs.LEARN,
                RequestHeader.toPartition(gpid, LearnReplies.ASK_TIMEOUT_MS, 0),
                request);
        Replies.handleOnLoop(answered, storage.loop(), (reply, lost) -> onReply(effect, reply, lost));
    }

    /** Lets the primary compare histories. Rows whose history is not known are replaced by a checkpoint. */
    private void describeHistory(LearnRequest request) {
        try {
            request.setLastCommittedBallot(lineage.ballotAt(request.getLastCommittedDecree()));
            request.setNeedsCheckpoint(request.isNeedsCheckpoint() || lineage.isBroken());
        } catch (LogException e) {
            LOG.warn("{}: cannot read the mutation log; requesting a RocksDB checkpoint", gpid, e);
            request.setNeedsCheckpoint(true);
        }
    }

    private void onReply(Effect.RequestCatchUp effect, @Nullable LearnReply reply, @Nullable Throwable lost) {
        long learnId = effect.catchUp().learnId();
        if (isObsolete(learnId)) {
            return;
        }
        if (reply != null && reply.isDiverged()) {
            onDiverged.accept(
                    "the replica's history differs from that of primary " + effect.primary() + ": " + reply.getHint());
            return;
        }
        if (reply == null || !Wire.error(reply.getErr()).isOk()) {
            String why = reply == null ? String.valueOf(lost) : Wire.error(reply.getErr()) + ": " + reply.getHint();
            learned(learnId, new LearnAnswer.Failed(effect.primary() + " did not serve the learn request: " + why));
            return;
        }
        LearnAnswer.Log logTail = LearnReplies.logOf(reply);
        if (logTail != null) {
            LOG.info(
                    "{}: learning {} mutations after decree {} from the log of {}",
                    gpid,
                    logTail.mutations().size(),
                    effect.catchUp().lastCommitted(),
                    effect.primary());
            learned(learnId, logTail);
            return;
        }
        LOG.info("{}: learning from RocksDB checkpoint {} of {}", gpid, reply.getCheckpointId(), effect.primary());
        var unused = downloader
                .fetch(
                        effect.primary(),
                        gpid,
                        reply.getCheckpointId(),
                        reply.getFiles(),
                        fetching,
                        () -> isObsolete(learnId) || visibleRole.get() != RoleName.LEARNER)
                .whenComplete((fetched, failure) -> storage.loop().execute(() -> onFetched(learnId, fetched, failure)));
    }

    /** True if the learn request is obsolete. Its download must stop, because the next one uses the same directory. Thread-safe. */
    private boolean isObsolete(long learnId) {
        return replica.isClosed() || learnId != newestLearnId;
    }

    private void onFetched(long learnId, CheckpointDownloader.@Nullable Fetched fetched, @Nullable Throwable failure) {
        if (fetched == null) {
            Throwable why =
                    failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
            learned(
                    learnId,
                    new LearnAnswer.Failed(
                            "cannot download the RocksDB checkpoint: " + (why == null ? "?" : why.getMessage())));
            return;
        }
        LOG.info(
                "{}: downloaded {} bytes of the RocksDB checkpoint and reused {} bytes already on disk",
                gpid,
                fetched.bytes(),
                fetched.bytesKept());
        installer.install(learnId);
    }

    /** Deletes any leftover checkpoint download once the replica is a member. */
    public void onMember() {
        storage.services().maintenance(fetching).execute(() -> {
            try {
                if (storage.services().files().exists(fetching)) {
                    storage.services().files().deleteTree(fetching);
                }
            } catch (IOException e) {
                LOG.warn("{}: {} cannot be deleted; will retry at the next role change", gpid, fetching, e);
            }
        });
    }

    private void learned(long learnId, LearnAnswer answer) {
        if (!replica.isClosed()) {
            replica.perform(
                    replica.role().onLearned(learnId, answer, storage.loop().nowMs()));
        }
    }
}
