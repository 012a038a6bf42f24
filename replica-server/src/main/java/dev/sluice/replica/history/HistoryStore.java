package dev.sluice.replica.history;

import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;

/**
 * Stores the {@link WriteHistory} and the {@link ServingPeriods} outside the generations, in the same batches as the rows.
 *
 * <p>Writes are grouped into segments, so that a trim is one range deletion and a publish can read just the writes since its
 * preparation. An entry's key is the segment's end time, the segment's first decree and the row's key. Its value is the time of the
 * write, a byte of flags, since format version 11 the write's sequence number, and the row's value unless it is a delete.
 * Replicas cut their segments differently, but {@link HistoryCursor} gives
 * the same writes on all of them.
 */
public final class HistoryStore {
    static final int PREFIX_BYTES = 2 * Long.BYTES;

    private static final int HAS_VALUE = 1;
    private static final int HAS_SEQUENCE = 2;

    /** A segment spans this fraction of the history, so there are few of them however long a pin lasts. */
    private static final int SEGMENTS = 4;

    private static final long SEGMENT_MS_MIN = 1_000;

    private static final int BYTES_PER_ROW = 64;

    private final HistoryDatabase database;
    private volatile WriteHistory state;
    private volatile ServingPeriods periods;

    /** The prefix of the segment that takes writes; null if the next write begins one. */
    private byte @Nullable [] segment;

    private long segmentEndMs;
    private long lastDecree;
    private volatile long writtenBytes;
    private volatile long pinnedBytes;

    /** Set by a trim, and after a restart, until the space of the deleted segments has been reclaimed. */
    private volatile boolean hasGarbage;

    private volatile boolean compactsEagerly;

    public HistoryStore(HistoryDatabase database, long appliedDecree) throws RocksDBException {
        this.database = database;
        state = database.readHistory(false);
        periods = database.readServingPeriods();
        lastDecree = appliedDecree;
        hasGarbage = !state.equals(WriteHistory.NONE);
        measurePin();
    }

    public WriteHistory state() {
        return state;
    }

    public ServingPeriods periods() {
        return periods;
    }

    /** Adds the history of the rows to their batch, and writes it without waiting. Only while the history is recorded. */
    public synchronized void writeRows(WriteBatch batch, long decree, long timeMs, List<RowChange> rows)
            throws RocksDBException {
        WriteHistory next = state.afterWrites(timeMs);
        long nowMs = next.clockMs();
        byte[] prefix = segment;
        if (prefix == null || nowMs >= segmentEndMs) {
            segmentEndMs = nowMs + Math.max(SEGMENT_MS_MIN, (nowMs - next.sinceMs()) / SEGMENTS);
            prefix = prefix(segmentEndMs, decree);
            segment = prefix;
        }
        int index = 0;
        for (RowChange row : EntityExpiry.clientWrites(rows)) {
            long sequence = periods instanceof WriteLedger ? RecordedWrite.sequenceOf(decree, index++) : 0;
            batch.put(database.history(), entryKey(prefix, row.key()), encode(nowMs, sequence, row.value()));
        }
        // Rows whose expiry alone changed count too, because a publish rewrites them.
        for (RowChange row : rows) {
            writtenBytes = writtenBytes + bytesOf(row);
        }
        if (nowMs != state.clockMs()) {
            database.put(batch, next);
        }
        database.writeWithoutWaiting(batch);
        state = next;
        lastDecree = decree;
    }

    /** The key of a row's entry in the segment whose prefix {@code inSegment} begins with. */
    static byte[] entryKey(byte[] inSegment, byte[] rowKey) {
        byte[] key = Arrays.copyOf(inSegment, PREFIX_BYTES + rowKey.length);
        System.arraycopy(rowKey, 0, key, PREFIX_BYTES, rowKey.length);
        return key;
    }

    /** The approximate size of a write, in memory or in an uncompressed file. */
    public static long bytesOf(RowChange write) {
        byte[] value = write.value();
        return BYTES_PER_ROW + (long) write.key().length + (value == null ? 0 : value.length);
    }

    static byte[] encode(long timeMs, long sequence, byte @Nullable [] value) {
        ByteBuffer entry = ByteBuffer.allocate(
                        Long.BYTES + 1 + (sequence == 0 ? 0 : Long.BYTES) + (value == null ? 0 : value.length))
                .putLong(timeMs)
                .put((byte) ((value == null ? 0 : HAS_VALUE) | (sequence == 0 ? 0 : HAS_SEQUENCE)));
        if (sequence != 0) {
            entry.putLong(sequence);
        }
        return value == null ? entry.array() : entry.put(value).array();
    }

    static RecordedWrite decode(byte[] rowKey, byte[] stored, boolean isInRound) {
        ByteBuffer entry = ByteBuffer.wrap(stored);
        long timeMs = entry.getLong();
        int flags = entry.get();
        long sequence = (flags & HAS_SEQUENCE) == 0 ? 0 : entry.getLong();
        byte[] value = (flags & HAS_VALUE) == 0 ? null : Arrays.copyOfRange(stored, entry.position(), stored.length);
        return new RecordedWrite(new RowChange(rowKey, value), timeMs, sequence, isInRound);
    }

    /** Adds the state after a mark to the batch, deletes the segments that it no longer needs, and writes without waiting. */
    public synchronized void writeMark(WriteBatch batch, WriteHistory next, ServingPeriods nextPeriods)
            throws RocksDBException {
        byte[] end = firstNeeded(next);
        boolean trims = mayHaveEntryBefore(end);
        if (trims) {
            batch.deleteRange(database.history(), prefix(0, 0), end);
        }
        database.put(batch, next);
        database.put(batch, nextPeriods);
        database.writeWithoutWaiting(batch);
        boolean pins = next.pinLoadId() != state.pinLoadId();
        onWritten(next, nextPeriods);
        if (pins) {
            measurePin();
        }
        if (trims) {
            hasGarbage = true;
        }
    }

    /** Called once the batch of a mark or a publish, which holds the state, is written. */
    public synchronized void onWritten(WriteHistory next, ServingPeriods nextPeriods) {
        // A write must not overwrite the entry of an earlier period, which another generation may show.
        boolean beginsPeriod =
                nextPeriods.isTracked() && (!periods.isTracked() || periods.current() != nextPeriods.current());
        if (beginsPeriod || !next.isRecording()) {
            segment = null;
        }
        periods = nextPeriods;
        state = next;
    }

    /** Those of the keys that have an entry. */
    public Set<ByteBuffer> findRecorded(List<byte[]> keys) throws RocksDBException {
        Set<ByteBuffer> recorded = new HashSet<>();
        if (keys.isEmpty() || !state.isRecording()) {
            return recorded;
        }
        try (RocksIterator entries = database.db().newIterator(database.history(), database.readOptions())) {
            for (entries.seek(firstNeeded(state)); entries.isValid(); ) {
                byte[] first = entries.key();
                for (byte[] key : keys) {
                    byte[] wanted = entryKey(first, key);
                    entries.seek(wanted);
                    entries.status();
                    if (entries.isValid() && Arrays.equals(entries.key(), wanted)) {
                        recorded.add(ByteBuffer.wrap(key));
                    }
                }
                entries.seek(nextSegment(first));
            }
            entries.status();
        }
        return recorded;
    }

    /**
     * A boundary between segments.
     *
     * @param decree segments that begin at or before it no longer change; later writes begin after it
     * @param writtenBytes {@link HistoryStore#writtenBytes} at the boundary
     */
    public record Cut(long decree, long writtenBytes) {
        public static final Cut START = new Cut(0, 0);
    }

    /** Ends the current segment. */
    public synchronized Cut cut() {
        segment = null;
        return new Cut(lastDecree, writtenBytes);
    }

    /** The size of the writes recorded since the engine was opened. */
    public long writtenBytes() {
        return writtenBytes;
    }

    private void measurePin() {
        pinnedBytes = state.pinLoadId() == 0 ? 0 : estimateBytesSince(state.pinFromMs()) - writtenBytes;
    }

    /** Estimates the size of the pinned writes without I/O. */
    public long pinnedBytes() {
        return pinnedBytes + writtenBytes;
    }

    /** Estimates the stored size of the segments that hold the writes since that time. */
    public long estimateBytesSince(long fromMs) {
        try (Slice first = new Slice(prefix(fromMs, 0));
                Slice end = new Slice(prefix(Long.MAX_VALUE, Long.MAX_VALUE))) {
            return database.db()
                    .getApproximateSizes(
                            database.history(),
                            List.of(new Range(first, end)),
                            SizeApproximationFlag.INCLUDE_FILES,
                            SizeApproximationFlag.INCLUDE_MEMTABLES)[0];
        }
    }

    /** Frees the space of trimmed segments. Called after a flush, because deleting files is durable immediately. */
    public void reclaim() throws RocksDBException {
        if (hasGarbage || compactsEagerly) {
            setCompactsEagerly(!hasEntryBefore(prefix(Long.MAX_VALUE, 0), database.readOptions()));
        }
        if (!hasGarbage) {
            return;
        }
        hasGarbage = false;
        WriteHistory durable = database.readHistory(true);
        // Not beyond the durable state's clock: the recording may have been restarted since.
        long endMs = durable.isRecording() ? durable.sinceMs() : durable.clockMs();
        database.db().deleteFilesInRanges(database.history(), List.of(prefix(0, 0), prefix(endMs + 1, 0)), false);
        if (durable.sinceMs() != state.sinceMs()) {
            hasGarbage = true;
        }
    }

    /** Deleting a range of files skips level 0, and an empty history gets no further files that would trigger its compaction. */
    private void setCompactsEagerly(boolean eagerly) throws RocksDBException {
        if (eagerly != compactsEagerly) {
            database.compactHistoryEagerly(eagerly);
            compactsEagerly = eagerly;
        }
    }

    /** Does not read from the disk, because marks are applied on an event loop. A needless trim is harmless. */
    private boolean mayHaveEntryBefore(byte[] end) throws RocksDBException {
        try {
            return hasEntryBefore(end, database.readFromMemory());
        } catch (RocksDBException e) {
            if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete) {
                return true;
            }
            throw e;
        }
    }

    private boolean hasEntryBefore(byte[] end, ReadOptions options) throws RocksDBException {
        try (RocksIterator entries = database.db().newIterator(database.history(), options)) {
            entries.seekToFirst();
            entries.status();
            return entries.isValid() && Arrays.compareUnsigned(entries.key(), end) < 0;
        }
    }

    private static byte[] firstNeeded(WriteHistory state) {
        return prefix(state.isRecording() ? state.sinceMs() + 1 : Long.MAX_VALUE, 0);
    }

    /** A key after the segment whose prefix {@code inSegment} begins with, and before all entries of the next one. */
    static byte[] nextSegment(byte[] inSegment) {
        ByteBuffer prefix = ByteBuffer.wrap(inSegment);
        return prefix(prefix.getLong(), prefix.getLong() + 1);
    }

    /** All writes of a segment are earlier than {@code endMs}. */
    static byte[] prefix(long endMs, long firstDecree) {
        return ByteBuffer.allocate(PREFIX_BYTES)
                .putLong(endMs)
                .putLong(firstDecree)
                .array();
    }
}
