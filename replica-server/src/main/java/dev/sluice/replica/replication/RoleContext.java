package dev.sluice.replica.replication;

import dev.sluice.common.HostPort;
import java.util.function.Function;

/** The state shared by all roles of one replica: its address, history and limits, and its links to other servers. */
record RoleContext(
        HostPort self, RecentMutations recentMutations, Limits limits, Function<HostPort, LinkState> links) {}
