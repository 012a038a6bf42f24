package dev.sluice.replica.history;

import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What later rounds of a {@link WriteReplay} need to know about an entity's history, so that they do not read it again. A summary is
 * encoded as one row for each <em>open</em> key, followed by a row with this record. A written key is open while an operation on its
 * entity can still change it. Written keys among the incoming rows are listed too, so that the others need no search of the history.
 * Summaries last for one preparation on one replica, so their encoding belongs to no format version.
 *
 * @param throughDecree it covers the segments that begin at or before this decree
 * @param hasDependentRows a row's expiry depends on another row, so that any write may change it
 */
record EntitySummary(long throughDecree, long openKeys, boolean hasDependentRows, List<Operation> operations) {
    static final EntitySummary NONE = new EntitySummary(0, 0, false, List.of());

    private static final byte OPEN_KEY = 0;
    private static final byte HEAD = 1;
    private static final int OPEN_KEY_INFIX_BYTES = 1 + Long.BYTES;
    private static final int HEAD_BYTES = 2 * Long.BYTES + 1;
    private static final int OPERATION_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES + 1;

    /** A larger value is not copied from the history. */
    private static final int COPIED_VALUE_BYTES_MAX = 2 << 10;

    /** A listed key, and its last write unless that is too large. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record OpenKey(byte[] key, @Nullable RecordedWrite write) {}

    /** A delete or a marker; {@code hasLapsed} is true for a marker whose expiry time passed before the next one. */
    record Operation(RecordedWrite write, boolean hasLapsed) {
        private byte[] value() {
            return Objects.requireNonNull(write.change().value());
        }
    }

    static EntitySummary read(byte[] entity, StoredRows summaries) {
        byte[] head = summaries.find(headKey(entity));
        if (head == null) {
            return NONE;
        }
        ByteBuffer in = ByteBuffer.wrap(head).position(HEAD_BYTES);
        List<Operation> operations = new ArrayList<>();
        while (in.hasRemaining()) {
            RowChange change = new RowChange(readBytes(in), readBytes(in));
            operations.add(new Operation(new RecordedWrite(change, in.getLong(), in.getLong(), false), in.get() != 0));
        }
        in.rewind();
        return new EntitySummary(in.getLong(), in.getLong(), in.get() != 0, operations);
    }

    private static byte[] readBytes(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return bytes;
    }

    RowChange toRow(byte[] entity) {
        ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES
                + operations.stream()
                        .mapToInt(each -> OPERATION_BYTES + each.write().key().length + each.value().length)
                        .sum());
        out.putLong(throughDecree).putLong(openKeys).put((byte) (hasDependentRows ? 1 : 0));
        for (Operation each : operations) {
            RecordedWrite write = each.write();
            out.putInt(write.key().length).put(write.key());
            out.putInt(each.value().length).put(each.value());
            out.putLong(write.timeMs()).putLong(write.sequence()).put((byte) (each.hasLapsed() ? 1 : 0));
        }
        return new RowChange(headKey(entity), out.array());
    }

    static RowChange openKeyRow(byte[] entity, long throughDecree, RecordedWrite write) {
        byte[] value = write.change().value();
        return new RowChange(
                rowKey(entity, throughDecree, write.key()),
                value != null && value.length > COPIED_VALUE_BYTES_MAX
                        ? new byte[0]
                        : HistoryStore.encode(write.timeMs(), write.sequence(), value));
    }

    /** The decree separates the key from the open keys of the entity's earlier summaries. */
    private static byte[] rowKey(byte[] entity, long throughDecree, byte[] key) {
        return ByteBuffer.allocate(key.length + OPEN_KEY_INFIX_BYTES)
                .put(entity)
                .put(OPEN_KEY)
                .putLong(throughDecree)
                .put(key, entity.length, key.length - entity.length)
                .array();
    }

    /** The entity's first open key at or after {@code from}; null if there is none. */
    @Nullable
    OpenKey firstOpenKey(byte[] entity, StoredRows summaries, byte[] from) {
        // The range includes the head, so that the search ends in this summary's file.
        RowChange row = openKeys == 0
                ? null
                : summaries.first(rowKey(entity, throughDecree, from), StoredRows.successor(headKey(entity)));
        if (row == null || row.key()[entity.length] == HEAD) {
            return null;
        }
        byte[] key = Arrays.copyOfRange(row.key(), OPEN_KEY_INFIX_BYTES, row.key().length);
        System.arraycopy(entity, 0, key, 0, entity.length);
        byte[] write = Objects.requireNonNull(row.value());
        return new OpenKey(key, write.length == 0 ? null : HistoryStore.decode(key, write, false));
    }

    private static byte[] headKey(byte[] entity) {
        return ByteBuffer.allocate(entity.length + 1).put(entity).put(HEAD).array();
    }
}
