package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.CheckpointOrder;
import java.util.Optional;

/** Supplies the app checkpoint order for a node, if that node is the one that uploads the partition. */
@FunctionalInterface
public interface CheckpointOrders {
    /** Never returns an order. */
    CheckpointOrders NONE = (gpid, node) -> Optional.empty();

    Optional<CheckpointOrder> findOrder(Gpid gpid, HostPort node);
}
