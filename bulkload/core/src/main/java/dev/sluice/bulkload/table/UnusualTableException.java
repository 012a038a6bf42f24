package dev.sluice.bulkload.table;

/** A file is not as {@link TableRows} expects it. It may be right all the same: RocksDB tells. */
public final class UnusualTableException extends Exception {
    UnusualTableException(String what) {
        super(what);
    }

    static void require(boolean holds, String otherwise) throws UnusualTableException {
        if (!holds) {
            throw new UnusualTableException(otherwise);
        }
    }
}
