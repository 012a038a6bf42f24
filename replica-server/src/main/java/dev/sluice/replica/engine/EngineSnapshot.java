package dev.sluice.replica.engine;

import org.jspecify.annotations.Nullable;

/** The rows of a partition at one decree. Safe for use by several threads; a cursor is not. */
public interface EngineSnapshot extends AutoCloseable {
    /** The stored value of a stored key; null if there is none. */
    byte @Nullable [] get(byte[] key);

    /** As {@link ReadableRows#getFromMemory}. */
    default byte @Nullable [] getFromMemory(byte[] key) {
        return ReadableRows.NOT_IN_MEMORY;
    }

    /** Walks the rows in key order, beginning before the first. */
    Cursor cursor();

    /** The same for who reads all rows once: it reads ahead, and leaves what is in memory to others. */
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

    /** A position among the rows that can move in both directions. */
    interface Cursor extends ForwardCursor {
        /** Moves to the last row at or before the key. */
        void seekForPrevious(byte[] key);

        void previous();
    }

    /** A position among the rows. */
    interface ForwardCursor extends AutoCloseable {
        /** Moves to the first row at or behind the key. */
        void seek(byte[] key);

        boolean isValid();

        void next();

        byte[] key();

        byte[] value();

        @Override
        void close();
    }
}
