package dev.sluice.client;

/**
 * The key of a row. The arrays are not copied.
 *
 * @param hashKey at most 65,534 bytes; may be empty
 */
@SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
public record RowKey(byte[] hashKey, byte[] sortKey) {}
