package dev.sluice.integration.model;

import dev.sluice.wire.bulkload.LoadMode;

/** The loads and rollbacks that {@link Interruptions} stops. */
enum Operation {
    REPLACE_AS_OF(LoadMode.REPLACE, true),
    REPLACE_DISCARDING(LoadMode.REPLACE, false),
    /** Has neither an as-of time nor the consent to discard writes, so guarded writes wait for its publish. */
    REPLACE_GUARDED(LoadMode.REPLACE, false),
    MERGE_AS_OF(LoadMode.MERGE, true),
    MERGE(LoadMode.MERGE, false),
    BEHIND(LoadMode.BEHIND, false),
    ROLLBACK_KEEPING(LoadMode.ROLLBACK, true),
    ROLLBACK_HIDING(LoadMode.ROLLBACK, false);

    final LoadMode mode;
    final boolean keepsWrites;

    Operation(LoadMode mode, boolean keepsWrites) {
        this.mode = mode;
        this.keepsWrites = keepsWrites;
    }

    boolean isRollback() {
        return mode == LoadMode.ROLLBACK;
    }
}
