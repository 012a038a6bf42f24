package dev.sluice.bulkload.rows;

import java.io.IOException;

/** A cursor over stored rows in strictly ascending key order. */
public interface RowCursor {
    /** Moves to the next row, or to the first row on the first call. Returns false at the end. */
    boolean next() throws IOException;

    /** Stored key of the current row. */
    byte[] key() throws IOException;

    /** Stored value of the current row. */
    byte[] value() throws IOException;
}
