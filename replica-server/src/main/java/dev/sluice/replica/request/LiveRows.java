package dev.sluice.replica.request;

import dev.sluice.replica.atomic.TableValueCodec;
import dev.sluice.replica.traffic.RequestCounts;
import org.jspecify.annotations.Nullable;

/** Filters out expired rows and counts them. */
record LiveRows(TableValueCodec values, long wallMs, RequestCounts counts) {
    /** Returns the stored value, or null if the row is absent or expired. */
    byte @Nullable [] of(byte @Nullable [] stored) {
        byte[] live = values.live(stored, wallMs);
        if (stored != null && live == null) {
            counts.onExpiredRow();
        }
        return live;
    }
}
