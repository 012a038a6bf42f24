package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.member.ReplicaFacts;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.GroupLoadRequest;
import dev.sluice.wire.internal.LoadPartReply;
import dev.sluice.wire.internal.LoadPartRequest;
import dev.sluice.wire.internal.LoadProgressReply;
import dev.sluice.wire.internal.LoadProgressRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A replica, as the loads on it see it. Calls come on {@link #loop}, and so do all answers. */
public interface LoadHost extends ReplicaFacts {
    Gpid gpid();

    /** This server, as configurations name it. */
    HostPort self();

    /** Of this process. */
    long incarnation();

    /** Owns the replica's state. */
    EventLoop loop();

    /** Where staged files belong: beside the engine, on the same file system. Made by the loads when they need it. */
    Path loadDirectory();

    /** Role, ballot, members and app as they are now. */
    ReplicaView view();

    @Override
    default boolean isInGroup() {
        return view().role() != RoleName.INACTIVE;
    }

    @Override
    default boolean isLearner() {
        return view().role() == RoleName.LEARNER;
    }

    /** What stands against publishing these files with mode behind; blocks, on any thread. */
    Optional<String> findBehindConflict(List<Path> stagedFiles);

    /** Whether the engine has the rows of that generation. */
    boolean keepsGeneration(long id);

    /** Flushes soon, and again until that decree is durable. {@link LoadHooks#onDurable} hears of it. */
    void flushSoon(long decree);

    /** Something of {@link LoadHooks#report} changed: it goes to the leader at once. */
    void reportChanged();

    /**
     * Does the slow part of a publish ahead, see {@link dev.sluice.replica.engine.Engine#preparePublish}. Runs on the maintenance pool; {@code done} gets null, or
     * what went wrong. The publish is right without it.
     */
    void preparePublish(Publish publish, List<Path> stagedFiles, Consumer<@Nullable RuntimeException> done);

    /**
     * Proposes a publish; only a primary that serves can. {@code done} gets the decree once every member has it in its
     * fsynced log and it is applied here; an exception means that it may yet be applied or not: look at {@link
     * #publishedLoadId} before proposing again.
     */
    void proposePublish(Publish publish, BiConsumer<@Nullable Long, @Nullable RuntimeException> done);

    /** Sends a group request to a member or learner; {@code done} gets the reply or what went wrong. */
    void sendGroupLoad(
            HostPort member, GroupLoadRequest request, BiConsumer<@Nullable GroupLoadReply, @Nullable Throwable> done);

    /** Tells the primary of this partition how this member's load stands. */
    void sendProgress(LoadProgressRequest progress, BiConsumer<@Nullable LoadProgressReply, @Nullable Throwable> done);

    /** Asks another member for a part of a file of a load; any thread. */
    CompletableFuture<LoadPartReply> askPart(HostPort member, LoadPartRequest request);

    /** What a primary answers to the progress of a member that it can do without, see {@link LoadHooks#onProgress}. */
    ErrorCode DISPENSABLE = ErrorCode.ERR_NO_NEED_OPERATE;

    /** This replica cannot go on: it stops serving, says why, and gives way to a learner. */
    void failReplica(String message);
}
