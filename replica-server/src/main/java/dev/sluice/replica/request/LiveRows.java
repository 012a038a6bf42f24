package dev.sluice.replica.request;

import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.atomic.TableValueCodec;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.EngineSnapshot.SkipLimit;
import dev.sluice.replica.traffic.RequestCounts;
import org.jspecify.annotations.Nullable;

/** Filters out expired rows and counts them. */
record LiveRows(TableValueCodec values, long wallMs, RequestCounts counts) {
    /** Opens a cursor that may omit some of the expired rows. */
    EngineSnapshot.RangeCursor cursorOf(EngineSnapshot snapshot) {
        return snapshot.rangeCursor(values.format(), StoredValue.expiryNow(wallMs), SkipLimit.NONE);
    }

    /** Returns the stored value, or null if the row is absent or expired. */
    byte @Nullable [] of(byte @Nullable [] stored) {
        byte[] live = values.live(stored, wallMs);
        if (stored != null && live == null) {
            counts.onExpiredRow();
        }
        return live;
    }
}
