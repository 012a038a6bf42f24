package dev.sluice.bulkload.load.member;

/** The timers of a replica's load state machine. */
public sealed interface Timer {
    /** Check whether the ordered publish came with a RocksDB checkpoint. */
    record LookForPublish() implements Timer {}

    /** Check whether the failed load can be retried. */
    record Retry(AtRest.Failed failed) implements Timer {}

    /** Retry deleting the files of all loads up to the given id. */
    record DeleteAgain(long upToLoadId) implements Timer {}
}
