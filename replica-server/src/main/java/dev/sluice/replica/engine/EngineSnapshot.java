package dev.sluice.replica.engine;

import org.jspecify.annotations.Nullable;

/** A consistent view of a partition's rows at one decree. Thread-safe, but its cursors are not. */
public interface EngineSnapshot extends AutoCloseable {
    /** The stored value of a stored key; null if there is none. */
    byte @Nullable [] get(byte[] key);

    /** As {@link ReadableRows#getFromMemory}. */
    default byte @Nullable [] getFromMemory(byte[] key) {
        return ReadableRows.NOT_IN_MEMORY;
    }

    /** Opens a cursor over the rows in key order. It is not positioned yet. */
    Cursor cursor();

    /** Opens a cursor for a full scan, which reads ahead and does not fill the block cache. */
    default Cursor cursorOfAll() {
        return cursor();
    }

    /**
     * Like {@link #cursorOfAll}, but an engine that allows loads of mode {@code behind} also returns each deleted key, with the value
     * of a {@link dev.sluice.bulkload.rows.Tombstone}. One thread must open, use and close the cursor.
     */
    ForwardCursor cursorWithTombstones();

    @Override
    void close();

    /** A bidirectional iterator over rows. */
    interface Cursor extends ForwardCursor {
        /** Moves to the last row at or before the key. */
        void seekForPrevious(byte[] key);

        void previous();
    }

    /** A forward-only iterator over rows. */
    interface ForwardCursor extends AutoCloseable {
        /** Moves to the first row at or after the key. */
        void seek(byte[] key);

        boolean isValid();

        void next();

        byte[] key();

        byte[] value();

        @Override
        void close();
    }
}
