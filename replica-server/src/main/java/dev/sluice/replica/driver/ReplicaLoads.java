package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.PrefetchHint;
import dev.sluice.bulkload.load.group.GroupOrder;
import dev.sluice.bulkload.load.member.MemberReport;
import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.PartitionLoadReport;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The load code of one replica, as the replica sees it. This is the way down: orders and events enter the load code here, and its
 * requests leave through {@link LoadTarget}. Unless noted otherwise, the methods run on the replica's event loop and must not block.
 */
public interface ReplicaLoads extends AutoCloseable {
    /** Creates the loads of each replica. */
    interface Factory {
        /** Called on the replica's event loop, when its engine and log are open and before it has a role. */
        ReplicaLoads attach(LoadTarget target);
    }

    /** True if the files of that publish are verified and on this disk. */
    boolean isStaged(Publish publish);

    /**
     * Returns the staged files of the publish in manifest order; empty for a partition without files. Called only after {@link #isStaged},
     * possibly on a maintenance pool.
     */
    List<Path> stagedFiles(Publish publish);

    /** True while no generation may be dropped: a rollback is pending, or the drop would flush a publish early. */
    boolean holdsGenerations();

    /**
     * Postpones work that the primaries do not need, briefly and only while this node's primaries switch generations. Returns false if the caller
     * must do the work now. A postponed task is dropped if the replica closes.
     */
    default boolean postponeForSwitch(Runnable task) {
        return false;
    }

    /** The newest load or rollback that this replica has been ordered to stage; 0 for none. Thread-safe. */
    default long newestLoadId() {
        return 0;
    }

    /** Id of the load staged here, 0 for none. A learner sends it to its primary. */
    long stagedLoadId();

    /** Called when the role, ballot or members change. {@link LoadTarget#view} has the new values. */
    void onViewChanged();

    /** The engine has applied the publish; reads see it. Called again for a publish that a restart replays. */
    void onPublished(Publish publish, long decree);

    /** Called when the engine is durable up to the decree, so loads published by then no longer need their staged files. */
    void onDurable(long decree);

    /** Passes the load part of each directive to a primary, after the ballot check; null if the directive names no load. */
    void onDirective(@Nullable LoadDirective directive);

    /** Passes a load directive to an inactive replica, which takes no part in the load and only deletes obsolete files. */
    void onDirectiveWhileInactive(LoadDirective directive);

    /** Passes the primary's order to this member or learner, after the ballot check. Returns the current state. */
    GroupLoadReply onGroupLoad(GroupOrder order);

    /** Passes on a hint about a set that is still being built. The replica may have closed meanwhile. */
    void onPrefetchHint(PrefetchHint hint);

    /**
     * Passes a member's progress to this primary, after the ballot check. Returns true if a problem on the member's node blocks the load
     * and the group can do without that member.
     */
    boolean onProgress(HostPort member, MemberReport report);

    /** The load part of the report: for the group on a primary, for itself on an inactive replica. Null while no directive names a load. */
    @Nullable
    PartitionLoadReport report();

    /** Stops work when the replica closes. Verified files are kept. */
    @Override
    void close();

    /** Completes, on any thread, once all disk activity of the load has stopped after {@link #close}. */
    CompletableFuture<?> ended();
}
