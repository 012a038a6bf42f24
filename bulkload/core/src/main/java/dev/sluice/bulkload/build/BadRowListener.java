package dev.sluice.bulkload.build;

import java.io.IOException;

/** Receives the invalid rows that a build skips. */
public interface BadRowListener {
    /**
     * Called for each skipped row.
     *
     * @param text the raw row from the input, with any text in UTF-8; empty if the input is not a text format
     */
    void onBadRow(BadRow row, byte[] text) throws IOException;
}
