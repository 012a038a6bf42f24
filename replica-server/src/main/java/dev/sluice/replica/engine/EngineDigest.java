package dev.sluice.replica.engine;

import dev.sluice.common.data.Sha256;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.history.RecordedWrite;
import dev.sluice.replica.history.StoredRows;
import dev.sluice.replica.history.WriteHistory;
import dev.sluice.replica.history.WriteReplay;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * A digest of a replica's rows, computed by a full scan. Replicas with the same rows have the same digest.
 *
 * @param sha256 over lengths, keys and stored values in key order, hexadecimal
 * @param rows the number of rows
 */
public record EngineDigest(String sha256, long rows) {
    /** Scans a snapshot. Rows that have expired at {@code expiryNow} (seconds since 2016) do not count. Throws if the entity filter hides a row. */
    public static EngineDigest of(ValueFormat format, EngineSnapshot snapshot, int expiryNow) {
        MessageDigest digest = Sha256.newDigest();
        ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
        long rows = 0;
        EntityFilter filter = snapshot.entityFilter();
        try (EngineSnapshot.Cursor cursor = snapshot.cursorOfAll()) {
            for (cursor.seek(new byte[0]); cursor.isValid(); cursor.next()) {
                byte[] value = cursor.value();
                if (format.hasExpired(value, expiryNow)) {
                    continue;
                }
                byte[] key = cursor.key();
                if (!filter.mayContain(key)) {
                    throw new EngineException("the entity filter hides the row with the stored key "
                            + HexFormat.of().formatHex(key));
                }
                digest.update(length.clear().putInt(key.length).flip());
                digest.update(key);
                digest.update(length.clear().putInt(value.length).flip());
                digest.update(value);
                rows++;
            }
        }
        return new EngineDigest(HexFormat.of().formatHex(digest.digest()), rows);
    }

    /** Scans the write history. */
    public static EngineDigest of(WriteHistory state, WriteReplay.Writes writes) {
        MessageDigest digest = Sha256.newDigest();
        digest.update(state.encode());
        ByteBuffer header = ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES);
        long count = 0;
        for (RecordedWrite write = writes.first(new byte[0]);
                write != null;
                write = writes.first(StoredRows.successor(write.key()))) {
            byte[] value = write.change().value();
            header.clear().putLong(write.timeMs()).putInt(write.key().length).putInt(value == null ? -1 : value.length);
            digest.update(header.flip());
            digest.update(write.key());
            if (value != null) {
                digest.update(value);
            }
            count++;
        }
        return new EngineDigest(HexFormat.of().formatHex(digest.digest()), count);
    }
}
