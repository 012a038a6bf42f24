package dev.sluice.replica.engine.read;

import static dev.sluice.replica.engine.filter.DeadRanges.later;
import static dev.sluice.replica.engine.filter.DeadRanges.precedes;

import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.EngineSnapshot.SkipLimit;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.filter.DeadRanges;
import dev.sluice.replica.history.StoredRows;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * Jumps over the generation's {@link DeadRanges}, and adds the long runs of deleted and expired rows that it has to pass.
 *
 * <p>RocksDB hides deleted rows, so the cursor notices a run when its iterator reaches the limit of skipped entries. The iterator's key is
 * then the last one that it passed, as {@link TombstoneCursor} explains. Each such stop costs a seek, so a second iterator with a higher
 * limit crosses the rest of the run.
 */
@SuppressWarnings("ByteBufferBackingArray") // the buffers start at offset 0
final class RocksRangeCursor implements EngineSnapshot.RangeCursor {
    /** RocksDB passes at most about 20 versions of one key, so a move that reaches this limit has advanced. */
    private static final int LONG_RUN = 64;

    private static final int CROSSING_SKIPS_MAX = 4096;

    /** Larger buffers are not reused, because thousands of idle scans may hold cursors. */
    private static final int BUFFER_BYTES_MAX = 4096;

    private final Path directory;
    private final Runnable unpin;
    private final DeadRanges deadRanges;
    private final ValueFormat format;
    private final DeadRanges.Reader reader;
    private final SkipLimit limit;
    private final LimitedIterator stepping;
    private final LimitedIterator crossing;
    private ByteBuffer key = ByteBuffer.allocate(64);
    private ByteBuffer value = ByteBuffer.allocate(256);
    private byte[] end = {};

    /** The iterator's bound: the end, or the start of a dead range before it. */
    private byte[] bound = {};

    /** The iterator that is on the current row; null if there is no such row. */
    private @Nullable RocksIterator row;

    private boolean isCrossing;

    /** True if the caller has read the current row's value, and that has expired. */
    private boolean hasExpired;

    private int rowExpiry;

    /** The dead keys just before the current row; null if a live row precedes it. */
    private @Nullable Run run;

    private boolean closed;

    private static final class Run {
        /** The first key that is not recorded yet. */
        byte[] start;

        int expiry = StoredValue.NEVER;
        int expiredRows;
        boolean isLong;

        Run(byte[] start) {
            this.start = start;
        }
    }

    /** @param unpin releases the family and the snapshot when the cursor is closed */
    RocksRangeCursor(
            Path directory,
            Family family,
            Snapshot snapshot,
            ValueFormat format,
            DeadRanges.Reader reader,
            SkipLimit limit,
            Runnable unpin) {
        this.directory = directory;
        this.unpin = unpin;
        this.format = format;
        this.reader = reader;
        this.limit = limit;
        deadRanges = family.generation().filter().deadRanges();
        stepping = new LimitedIterator(family, snapshot, LONG_RUN);
        crossing = new LimitedIterator(family, snapshot, CROSSING_SKIPS_MAX);
    }

    @Override
    public boolean seek(byte[] start, byte[] newEnd) {
        if (closed) {
            throw new EngineException(directory + ": the cursor is closed");
        }
        end = newEnd;
        return search(new Run(start), start, null);
    }

    @Override
    public boolean next() {
        RocksIterator iterator = requireRow();
        Run passed = hasExpired ? run : null;
        if (hasExpired) {
            passed = passed == null ? new Run(copyKey()) : passed;
            passed.expiry = later(passed.expiry, rowExpiry);
            if (++passed.expiredRows % LONG_RUN == 0) {
                byte[] from = StoredRows.successor(copyKey());
                record(passed, from);
                if (precedes(from, deadRanges.findUnknown(reader, from, end).start())) {
                    return search(passed, from, null);
                }
            }
        }
        if (!isCrossing) {
            iterator.next();
            if (iterator.isValid()) {
                return onRow(iterator, passed);
            }
        }
        byte[] from = StoredRows.successor(copyKey());
        return search(passed == null ? new Run(from) : passed, from, isCrossing ? null : iterator);
    }

    /** Finds the first row at or after {@code start}. {@code failed} is the iterator that has just tried that, if any. */
    private boolean search(Run passed, byte[] start, @Nullable RocksIterator failed) {
        row = null;
        byte[] from = start;
        for (RocksIterator iterator = failed; ; ) {
            boolean isInRun = iterator != null && hasReachedLimit(iterator);
            if (iterator != null) {
                from = isInRun ? stopOf(iterator, from) : bound;
                if (isInRun || isCrossing || (passed.isLong && precedes(from, end))) {
                    record(passed, from);
                }
                if (!precedes(from, end)
                        || (isInRun && limit.stopsAt(from, isCrossing ? CROSSING_SKIPS_MAX : LONG_RUN))) {
                    return false;
                }
            }
            DeadRanges.Unknown unknown = deadRanges.findUnknown(reader, from, end);
            boolean jumps = precedes(from, unknown.start());
            passed.isLong |= jumps;
            passed.expiry = later(passed.expiry, unknown.expiry());
            from = unknown.start();
            bound = unknown.end();
            if (!precedes(from, bound)) {
                return false;
            }
            isCrossing = isInRun && !jumps;
            iterator = (isCrossing ? crossing : stepping).seek(from, bound);
            if (iterator.isValid()) {
                if (isCrossing) {
                    record(passed, iterator.key());
                }
                return onRow(iterator, passed);
            }
        }
    }

    private void record(Run passed, byte[] until) {
        passed.isLong = true;
        deadRanges.add(reader, passed.start, until, passed.expiry);
        passed.start = until;
    }

    /** An iterator is invalid at its bound, at its limit and after an error; only its status tells them apart. */
    private boolean hasReachedLimit(RocksIterator iterator) {
        try {
            iterator.status();
            return false;
        } catch (RocksDBException e) {
            if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.Incomplete) {
                throw EngineException.of(directory, "the rows cannot be scanned", e);
            }
            return true;
        }
    }

    /** The returned key itself may be live: the iterator may have passed only its versions after the snapshot. */
    private byte[] stopOf(RocksIterator iterator, byte[] from) {
        byte[] stop = iterator.key();
        if (!precedes(from, stop) || !precedes(stop, bound)) {
            throw new EngineException(
                    directory
                            + ": the rows cannot be scanned: this version of RocksDB does not report the key at which an iterator stopped");
        }
        return stop;
    }

    private boolean onRow(RocksIterator iterator, @Nullable Run passed) {
        row = iterator;
        run = passed;
        hasExpired = false;
        int length = iterator.key(key.array());
        if (length > key.capacity() || key.capacity() > BUFFER_BYTES_MAX) {
            key = ByteBuffer.wrap(iterator.key());
        }
        key.limit(length);
        return true;
    }

    private byte[] copyKey() {
        return Arrays.copyOf(key.array(), key.limit());
    }

    @Override
    public ByteBuffer key() {
        requireRow();
        return key;
    }

    @Override
    public ByteBuffer value() {
        RocksIterator iterator = requireRow();
        ByteBuffer read = value;
        int length = iterator.value(read.array());
        if (length > read.capacity()) {
            read = ByteBuffer.wrap(iterator.value());
            value = length > BUFFER_BYTES_MAX ? value : read;
        }
        rowExpiry = length < format.headerBytes() ? StoredValue.NEVER : format.expireTsSeconds(read.array());
        hasExpired = StoredValue.isExpired(rowExpiry, reader.expiryNow());
        return read.limit(length);
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            row = null;
            stepping.close();
            crossing.close();
            unpin.run();
        }
    }

    /** RocksDB does not check this, and would crash the process. */
    private RocksIterator requireRow() {
        if (row == null) {
            throw new NoSuchElementException("the cursor is not positioned on a row");
        }
        return row;
    }
}
