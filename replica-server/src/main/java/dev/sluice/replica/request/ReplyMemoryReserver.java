package dev.sluice.replica.request;

import dev.sluice.common.rpc.LimitExceededException;

/** Reserves memory for the rows of one reply while the reply is built. */
@FunctionalInterface
interface ReplyMemoryReserver {
    /** The most that the protocol adds to one row: field headers and lengths. */
    int FRAMING_BYTES = 24;

    /** Throws {@link LimitExceededException} if the bytes are not available, or if nobody waits for the reply any more. */
    void reserve(long bytes);

    /** Lets a long read stop even while it adds nothing to its reply. */
    default void requireWanted() {
        reserve(0);
    }

    /** Reserves for one row, whose keys and value have that many bytes together. */
    default void reserveRow(long rowBytes) {
        reserve(rowBytes + FRAMING_BYTES);
    }
}
