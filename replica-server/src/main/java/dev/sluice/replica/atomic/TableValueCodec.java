package dev.sluice.replica.atomic;

import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the stored values of a table.
 *
 * @param format the value version of the table
 * @param defaultTtlSeconds the TTL of writes without an expiry; 0 for none
 */
public record TableValueCodec(ValueFormat format, int defaultTtlSeconds) {
    /** Encodes a value. An expiry of {@link StoredValue#NEVER} is replaced by the table's default TTL. */
    public byte[] stored(int expireTsSeconds, byte[] userData, long wallMs) {
        int expiry = expireTsSeconds == StoredValue.NEVER ? defaultExpiry(wallMs) : expireTsSeconds;
        return format.of(expiry, StoredValue.timetagOf(wallMs * 1000), userData);
    }

    /** The expiry of a row that is written now without one. */
    int defaultExpiry(long wallMs) {
        return defaultTtlSeconds > 0 ? StoredValue.expiryNow(wallMs) + defaultTtlSeconds : StoredValue.NEVER;
    }

    /** Returns the stored value, or null if it has expired. */
    public byte @Nullable [] live(byte @Nullable [] stored, long wallMs) {
        boolean isLive =
                stored != null && !StoredValue.isExpired(format.expireTsSeconds(stored), StoredValue.expiryNow(wallMs));
        return isLive ? stored : null;
    }

    /** Extracts the user data. */
    public byte[] userData(byte[] stored) {
        return format.userData(stored);
    }

    /** Extracts the expiry time. */
    public int expireTsSeconds(byte[] stored) {
        return format.expireTsSeconds(stored);
    }
}
