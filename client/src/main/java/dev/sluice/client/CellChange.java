package dev.sluice.client;

/** A put or remove of one row within a hash key. The arrays are not copied. */
public sealed interface CellChange {
    byte[] sortKey();

    /** Writes a value that does not expire, unless the table has a default TTL. */
    static Put put(byte[] sortKey, byte[] value) {
        return new Put(sortKey, value, 0);
    }

    /**
     * Writes a value.
     *
     * @param ttlSeconds the time to live; 0 for no expiry, unless the table has a default TTL
     */
    @SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
    record Put(byte[] sortKey, byte[] value, int ttlSeconds) implements CellChange {}

    /** Removes the row if it exists. */
    @SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
    record Remove(byte[] sortKey) implements CellChange {}
}
