package dev.sluice.replica.atomic;

import org.jspecify.annotations.Nullable;

/** The rows that an atomic operation reads, including the results of all earlier writes. */
public interface RowReader {
    /** The stored value of a stored key, expired or not; null if there is none. */
    byte @Nullable [] get(byte[] storedKey);
}
