package dev.sluice.replica.engine;

import static dev.sluice.replica.engine.EngineSnapshot.RangeCursor.copy;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.EngineSnapshot.SkipLimit;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Counts the live entities of a small partition, and extrapolates from the first rows of a large one. The longest run of deleted or
 * expired rows is not extrapolated, because the oldest entities often have the lowest keys.
 */
public final class EntityCount {
    private static final int SAMPLED_ROWS = 5_000;
    private static final int SCANNED_ROWS_MAX = 50_000;
    private static final long SCANNED_BYTES_MAX = 32 << 20;
    /** No hash key has this length. */
    private static final byte[] END = {(byte) 0xff, (byte) 0xff};

    private final ValueFormat format;
    private final int expiryNow;
    private byte @Nullable [] lastEntity;
    private long entities;
    private long rows;
    private long bytes;
    private long deadRun;
    private long longestDeadRun;

    private EntityCount(ValueFormat format, int expiryNow) {
        this.format = format;
        this.expiryNow = expiryNow;
    }

    /** Rows that have expired at {@code expiryNow} (seconds since 2016) do not count. */
    public static long estimate(EngineReader engine, ValueFormat format, int expiryNow) {
        long storedRows = engine.estimatedRows();
        int wanted = storedRows <= SCANNED_ROWS_MAX ? SCANNED_ROWS_MAX : SAMPLED_ROWS;
        // An extrapolation must see the expired rows and the tombstones of loads, which RocksDB counts as rows.
        try (EngineSnapshot snapshot = engine.snapshot();
                EngineSnapshot.RangeCursor cursor =
                        snapshot.rangeCursor(format, storedRows <= SCANNED_ROWS_MAX ? expiryNow : 0, SkipLimit.NONE)) {
            EntityCount first = new EntityCount(format, expiryNow);
            boolean hasMore = cursor.seek(new byte[0], END);
            for (; hasMore && first.needsMore(wanted); hasMore = cursor.next()) {
                first.add(copy(cursor.key()), copy(cursor.value()));
            }
            if (!hasMore) {
                return first.entities;
            }
            EntityCount sample = first.entities > 0 ? first : ofLastRows(snapshot, format, expiryNow);
            double perRow = (double) sample.entities / Math.max(1, sample.rows - sample.longestDeadRun);
            // Deletes of absent keys lower RocksDB's estimate, down to 0.
            return Math.max(sample.entities, first.entities + Math.round(perRow * (storedRows - first.rows)));
        }
    }

    private static EntityCount ofLastRows(EngineSnapshot snapshot, ValueFormat format, int expiryNow) {
        EntityCount last = new EntityCount(format, expiryNow);
        try (EngineSnapshot.Cursor cursor = snapshot.uncachedCursor()) {
            for (cursor.seekForPrevious(END); cursor.isValid() && last.needsMore(SAMPLED_ROWS); cursor.previous()) {
                last.add(cursor.key(), cursor.value());
            }
        }
        return last;
    }

    private boolean needsMore(int wanted) {
        return rows - longestDeadRun < wanted && rows < SCANNED_ROWS_MAX && bytes < SCANNED_BYTES_MAX;
    }

    private void add(byte[] key, byte[] value) {
        rows++;
        bytes += key.length + value.length;
        if (format.isValid(value) && StoredValue.isExpired(format.expireTsSeconds(value), expiryNow)) {
            longestDeadRun = Math.max(longestDeadRun, ++deadRun);
            return;
        }
        deadRun = 0;
        byte[] entity = StoredKey.isValid(key) ? StoredKey.hashKey(key) : key;
        entities += Arrays.equals(entity, lastEntity) ? 0 : 1;
        lastEntity = entity;
    }
}
