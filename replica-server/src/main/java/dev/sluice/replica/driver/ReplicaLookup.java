package dev.sluice.replica.driver;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import org.jspecify.annotations.Nullable;

/** Finds the open replicas of a server. Thread-safe. */
public interface ReplicaLookup {
    /** The address of this server in partition configurations. */
    HostPort self();

    /** The replica of the partition, or null if this server has none. */
    @Nullable
    Replica find(Gpid gpid);
}
