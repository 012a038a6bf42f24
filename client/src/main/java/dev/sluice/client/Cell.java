package dev.sluice.client;

/**
 * A sort key and its value, within one hash key. The arrays are not copied.
 *
 * @param value the value; empty if only sort keys were requested
 */
@SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
public record Cell(byte[] sortKey, byte[] value) {}
