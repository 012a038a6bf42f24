package dev.sluice.client;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.wire.admin.BalancerRequestType;
import dev.sluice.wire.admin.ConfigType;
import dev.sluice.wire.admin.DddPartitionInfo;
import java.util.Collection;
import java.util.List;

/**
 * Blocking client for manual partition moves and for recovering lost partitions or a lost meta group. Each method waits for the method of
 * the same name in {@link AsyncOperations}, which documents the error codes, and throws {@link ClientException} on failure.
 *
 * <p>Thread-safe. Like {@link AdminClient}, it must not be called from a callback of one of the client's futures.
 */
public final class Operations {
    private final AsyncOperations async;

    Operations(AsyncOperations async) {
        this.async = async;
    }

    /**
     * Moves the primary role or a replica of a partition to another node. Returns once the move has started.
     *
     * @param from the primary; for {@code COPY_SECONDARY}, the secondary to remove
     * @param to a secondary for {@code MOVE_PRIMARY}; otherwise a node that is not a member
     */
    public void move(Gpid gpid, BalancerRequestType type, HostPort from, HostPort to) {
        ClientException.await(async.move(gpid, type, from, to));
    }

    /**
     * Proposes a single change to a partition's configuration.
     *
     * @param type the change. {@code CT_ASSIGN_PRIMARY} makes the node the only member of a partition that has lost all members; writes
     *     that only those members had are lost
     * @param force allows {@code CT_ASSIGN_PRIMARY} even if the node has no data of the partition
     */
    public void propose(Gpid gpid, ConfigType type, HostPort target, HostPort node, boolean force) {
        ClientException.await(async.propose(gpid, type, target, node, force));
    }

    /**
     * Lists the partitions that have lost all members, and the data that each node still has of them.
     *
     * @param scope the app id and partition index; -1 is a wildcard for either
     */
    public List<DddPartitionInfo> diagnose(Gpid scope) {
        return ClientException.await(async.diagnose(scope));
    }

    /**
     * Rebuilds the state of a lost meta group from the given replica servers. Returns a description of what was skipped.
     *
     * @param skipBadNodes whether to skip unavailable nodes instead of failing
     * @param skipLostPartitions whether to recreate partitions without any surviving data as empty instead of failing
     */
    public String recover(Collection<HostPort> nodes, boolean skipBadNodes, boolean skipLostPartitions) {
        return ClientException.await(async.recover(nodes, skipBadNodes, skipLostPartitions));
    }

    /** See {@link AsyncOperations#recover(Collection, boolean, boolean, String)}. */
    public String recover(Collection<HostPort> nodes, boolean skipBadNodes, boolean skipLostPartitions, String backup) {
        return ClientException.await(async.recover(nodes, skipBadNodes, skipLostPartitions, backup));
    }
}
