package dev.sluice.meta.guardian;

/** The liveness status of a replica server, as seen by the leader. */
public enum NodeLiveness {
    /** Registered and connected, with a recent heartbeat. */
    LIVE,
    /** Disconnected, but its lease may still be valid, so it may still be serving. */
    SILENT,
    /** Connected with an incarnation that is not registered yet. It serves nothing and may have lost unsynced writes. */
    ARRIVING,
    /** Silent for longer than any lease, so it serves nothing. */
    DEAD
}
