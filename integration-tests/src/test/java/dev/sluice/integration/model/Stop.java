package dev.sluice.integration.model;

/** The steps at which a load or rollback is stopped, in their order. */
enum Stop {
    /** Paused before any replica has its files. A rollback has no such step. */
    DOWNLOADING,
    /** Every replica is ready, but the meta leader has not decided. */
    STAGED,
    /** The publish is decided and prepared, but the primary has not proposed it. */
    PREPARED,
    /** The publish is in every log, but no engine has applied it. The partition's writes wait. */
    COMMITTED,
    /** Every engine has applied the publish, but none has flushed it, so the files are not cleaned up. */
    UNFLUSHED;

    boolean isDecided() {
        return compareTo(PREPARED) >= 0;
    }
}
