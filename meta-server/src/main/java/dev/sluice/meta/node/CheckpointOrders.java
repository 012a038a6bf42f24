package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.SaveOrder;
import java.util.Optional;

/** Says which member writes the rows of a partition for a checkpoint of its app. */
@FunctionalInterface
public interface CheckpointOrders {
    /** No saves. */
    CheckpointOrders NONE = (gpid, node) -> Optional.empty();

    Optional<SaveOrder> findOrder(Gpid gpid, HostPort node);
}
