package dev.sluice.replica.learn;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.mutation.MutationCodec;
import dev.sluice.replica.replication.CatchUpRequest;
import dev.sluice.replica.replication.LearnAnswer;
import dev.sluice.wire.internal.LearnKind;
import dev.sluice.wire.internal.LearnReply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds and parses a primary's replies to learn requests. */
final class LearnReplies {
    /** A primary may have to flush before it answers with a checkpoint. After a timeout, the next request joins that work. */
    static final int ASK_TIMEOUT_MS = 60_000;

    private LearnReplies() {}

    static LearnReply prepares(long firstPrepareDecree) {
        return ok(LearnKind.NOTHING).setFirstPrepareDecree(firstPrepareDecree);
    }

    static LearnReply log(List<Mutation> mutations, long firstPrepareDecree) {
        return ok(LearnKind.LOG)
                .setMutations(MutationCodec.toWire(mutations))
                .setFirstPrepareDecree(firstPrepareDecree);
    }

    static LearnReply checkpointNeeded(long bytes) {
        return ok(LearnKind.CHECKPOINT_NEEDED).setCheckpointBytes(bytes);
    }

    static LearnReply checkpoint(LearnerCheckpointStore.Contents contents) {
        return ok(LearnKind.CHECKPOINT)
                .setCheckpointId(contents.id())
                .setFiles(contents.files())
                .setCheckpointDecree(contents.decree());
    }

    /** Returns the mutations in the reply, or null if the learner needs a checkpoint. */
    static LearnAnswer.@Nullable Log logOf(LearnReply reply) {
        return reply.getKind() == LearnKind.CHECKPOINT || reply.getKind() == LearnKind.CHECKPOINT_NEEDED
                ? null
                : new LearnAnswer.Log(MutationCodec.fromWire(reply.getMutations()), reply.getFirstPrepareDecree());
    }

    /** Returns the committed mutations for a learner; empty if the log starts too late or publishes a load that it has not staged. */
    static List<Mutation> committedOf(List<Mutation> read, CatchUpRequest catchUp, long committed) {
        List<Mutation> usable = new ArrayList<>();
        if (read.isEmpty() || read.get(0).decree() != catchUp.lastCommitted() + 1) {
            return Collections.unmodifiableList(usable);
        }
        for (Mutation mutation : read) {
            if (mutation.decree() > committed) {
                break;
            }
            if (mutation.change() instanceof Publish publish && publish.loadId() != catchUp.stagedLoadId()) {
                return List.of();
            }
            usable.add(mutation);
        }
        return Collections.unmodifiableList(usable);
    }

    private static LearnReply ok(LearnKind kind) {
        return new LearnReply()
                .setErr(Wire.error(ErrorCode.ERR_OK))
                .setKind(kind)
                .setMutations(List.of())
                .setFiles(List.of());
    }
}
