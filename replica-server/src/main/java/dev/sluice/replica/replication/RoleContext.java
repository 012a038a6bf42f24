package dev.sluice.replica.replication;

import dev.sluice.common.HostPort;

/** The state shared by all roles of one replica: its address, history and limits. */
record RoleContext(HostPort self, RecentMutations recentMutations, Limits limits) {}
