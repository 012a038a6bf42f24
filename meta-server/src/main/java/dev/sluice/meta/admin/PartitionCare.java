package dev.sluice.meta.admin;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.ClusterView;
import dev.sluice.meta.guardian.Move;
import dev.sluice.meta.state.FunctionLevel;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What the leader knows of partitions beside the records, and does with them. On its event loop, where not said otherwise. */
public interface PartitionCare {
    /** What is known of the nodes, as of this state. */
    ClusterView view(MetaState state);

    /** The function level that holds: as it was set, but freezed at most while too few nodes are alive. From any thread. */
    FunctionLevel functionLevel(MetaState state);

    /** The moves under way; from any thread. */
    Map<Gpid, Move> moves();

    /** Begins a move; false if the partition has one already. */
    boolean begin(Gpid gpid, Move move);

    /** True unless the partition's primary is known not to answer clients yet; from any thread. */
    boolean isServing(Partition partition);

    /** What clients can read, for {@link RoutingQuery} names them a primary that answers; from any thread, as of this moment. */
    default Predicate<Partition> isReadable() {
        Set<HostPort> dead = deadNodes();
        return partition -> partition.primary() != null
                && isServing(partition)
                && !dead.containsAll(partition.configuration().members());
    }

    /** Done when clients are served in the whole app, or after {@code waitMs}. */
    CompletableFuture<@Nullable Void> whenServed(int appId, long waitMs);

    /** True while a new leader gives its known nodes time to register: a node that is not alive now may be in a moment. */
    boolean awaitsNodes();

    /** Done when {@link #awaitsNodes} is false, or after {@code waitMs}; from any thread. */
    CompletableFuture<@Nullable Void> whenNodesRegistered(long waitMs);

    /** Nodes that were not heard of for longer than any lease; from any thread. */
    Set<HostPort> deadNodes();
}
