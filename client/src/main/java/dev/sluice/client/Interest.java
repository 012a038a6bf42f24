package dev.sluice.client;

import dev.sluice.common.Internal;

/**
 * Whether anybody still waits for an operation. Every request checks it before each attempt, which ends all retry and paging loops.
 * Internal: it is public for the Redis gateway only.
 */
@Internal
@FunctionalInterface
public interface Interest {
    Interest LASTING = () -> true;

    /** Called on any thread. Once false, it stays false. */
    boolean lasts();

    /** Returns a view whose operations fail, instead of sending another request, once this interest has ended. */
    default Table limit(Table table) {
        return table.during(this);
    }
}
