package dev.sluice.meta.state;

/** How an app checkpoint has ended. */
public enum CheckpointOutcome {
    COMPLETE,
    CANCELED,
    FAILED
}
