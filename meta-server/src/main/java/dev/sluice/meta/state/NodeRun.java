package dev.sluice.meta.state;

import dev.sluice.common.HostPort;

/** One process of a replica server. It identifies the data on which it ran, wherever that data is now. */
public record NodeRun(HostPort address, long incarnation) {}
