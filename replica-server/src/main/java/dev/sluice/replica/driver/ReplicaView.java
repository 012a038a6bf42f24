package dev.sluice.replica.driver;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.replica.replication.Configuration;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.internal.AppDescription;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of a replica's state, safe to share between threads.
 *
 * @param role the current role
 * @param serving true for a primary that has committed all inherited mutations
 * @param configuration the latest known configuration
 * @param app name, partition count and envs; null before the first directive
 */
public record ReplicaView(
        RoleName role,
        boolean serving,
        Configuration configuration,
        @Nullable AppDescription app) {
    public Ballot ballot() {
        return configuration.ballot();
    }

    public @Nullable HostPort primary() {
        return configuration.primary();
    }

    public boolean isPrimary() {
        return role == RoleName.PRIMARY;
    }
}
