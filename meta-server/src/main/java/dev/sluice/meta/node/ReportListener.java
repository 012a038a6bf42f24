package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.EndedEpoch;
import dev.sluice.wire.internal.NodeHello;
import dev.sluice.wire.internal.ReplicaReport;

/** Receives non-stale replica reports and node status changes on the leader's event loop. */
public interface ReportListener {
    /** A node's current incarnation has reported on a replica. The report's ballot may be older than the configuration's. */
    default void onReport(HostPort node, long incarnation, ReplicaReport report) {}

    /** A node reports that all members have ended an epoch in partitions of which it is or was the primary. */
    default void onEpochEnded(HostPort node, EndedEpoch ended) {}

    /** A replica's reported state, excluding loads, has changed. */
    default void onReplicaChanged(HostPort node, Gpid gpid) {}

    /** A replica server has connected while no cluster exists. It is rejected and retries shortly. */
    default void onHelloWithoutCluster(HostPort node, NodeHello hello) {}

    default void onLivenessChanged(HostPort node) {}

    /** Called when a disk or server has become sick, or has recovered. */
    default void onHealthChanged() {}
}
