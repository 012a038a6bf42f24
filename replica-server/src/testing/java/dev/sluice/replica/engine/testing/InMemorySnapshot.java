package dev.sluice.replica.engine.testing;

import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.common.data.RowsVersion;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineSnapshot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** An immutable view of rows. Like their native counterparts, it and its cursors keep the engine open until they are closed. */
final class InMemorySnapshot implements EngineSnapshot {
    private final NavigableMap<byte[], byte[]> entries;
    private final NavigableMap<byte[], byte[]> visible;
    private final RowsVersion version;
    private final Runnable leave;
    private final Runnable requireIntact;
    private int users = 1;
    private boolean closed;

    /** Creates the snapshot; {@code leave} runs once, after it and its last cursor are closed. */
    InMemorySnapshot(
            NavigableMap<byte[], byte[]> entries, RowsVersion version, Runnable leave, Runnable requireIntact) {
        this.version = version;
        this.entries = entries;
        this.visible = EngineState.visible(entries);
        this.leave = leave;
        this.requireIntact = requireIntact;
    }

    @Override
    public RowsVersion version() {
        return version;
    }

    @Override
    public synchronized byte @Nullable [] get(byte[] key) {
        requireOpen();
        requireIntact.run();
        return visible.get(key);
    }

    @Override
    public RangeCursor rangeCursor(ValueFormat format, int expiryNow, SkipLimit limit) {
        Cursor cursor = cursor();
        return new RangeCursor() {
            private byte[] bound = {};

            @Override
            public boolean seek(byte[] start, byte[] end) {
                bound = end;
                cursor.seek(start);
                return isInRange();
            }

            @Override
            public boolean next() {
                cursor.next();
                return isInRange();
            }

            @Override
            public ByteBuffer key() {
                return ByteBuffer.wrap(cursor.key());
            }

            @Override
            public ByteBuffer value() {
                return ByteBuffer.wrap(cursor.value());
            }

            @Override
            public void close() {
                cursor.close();
            }

            private boolean isInRange() {
                return cursor.isValid() && Arrays.compareUnsigned(cursor.key(), bound) < 0;
            }
        };
    }

    @Override
    public synchronized Cursor cursor() {
        requireOpen();
        users++;
        return new RowCursor(visible);
    }

    @Override
    public synchronized ForwardCursor cursorWithTombstones() {
        requireOpen();
        users++;
        return new RowCursor(entries);
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            releaseOne();
        }
    }

    private synchronized void releaseOne() {
        users--;
        if (users == 0) {
            leave.run();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new EngineException("the snapshot is closed");
        }
    }

    private final class RowCursor implements Cursor {
        private final NavigableMap<byte[], byte[]> rows;
        private Map.@Nullable Entry<byte[], byte[]> at;
        private boolean cursorClosed;

        RowCursor(NavigableMap<byte[], byte[]> rows) {
            this.rows = rows;
        }

        @Override
        public void seek(byte[] key) {
            requireIntact.run();
            at = rows.ceilingEntry(key);
        }

        @Override
        public void seekForPrevious(byte[] key) {
            requireIntact.run();
            at = rows.floorEntry(key);
        }

        @Override
        public boolean isValid() {
            return at != null;
        }

        @Override
        public void next() {
            at = rows.higherEntry(require().getKey());
        }

        @Override
        public void previous() {
            at = rows.lowerEntry(require().getKey());
        }

        @Override
        public byte[] key() {
            return require().getKey();
        }

        @Override
        public byte[] value() {
            byte[] value = require().getValue();
            return value.length == 0 ? Tombstone.value() : value;
        }

        @Override
        public void close() {
            if (!cursorClosed) {
                cursorClosed = true;
                releaseOne();
            }
        }

        private Map.Entry<byte[], byte[]> require() {
            if (at == null) {
                throw new NoSuchElementException("the cursor is not positioned on a row");
            }
            return at;
        }
    }
}
