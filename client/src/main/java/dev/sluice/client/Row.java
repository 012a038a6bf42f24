package dev.sluice.client;

/**
 * A row returned by a scan. The arrays are not copied.
 *
 * @param value the value; empty if only keys were requested
 * @param expiryUnixSeconds the expiry time in Unix seconds, {@link #NEVER}, or {@link #EXPIRY_UNKNOWN} if it was not requested
 */
@SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
public record Row(byte[] hashKey, byte[] sortKey, byte[] value, long expiryUnixSeconds) {
    /** The expiry of a row that never expires. */
    public static final long NEVER = 0;

    /** The expiry of a row from a scan that did not request expiry times. */
    public static final long EXPIRY_UNKNOWN = -1;

    /** Creates a row with an unknown expiry. */
    public Row(byte[] hashKey, byte[] sortKey, byte[] value) {
        this(hashKey, sortKey, value, EXPIRY_UNKNOWN);
    }
}
