package dev.sluice.replica.engine;

/** Reads an engine's current rows and measures them. Thread-safe. */
public interface EngineReader extends ReadableRows {
    /** Estimated number of rows, for progress displays; 0 if unknown. */
    default long estimatedRows() {
        return 0;
    }

    /** Estimated size of the stored rows before a key, to within a block of each file. Omits the rows that are only in memory. */
    default long estimatedBytesBefore(byte[] key) {
        return 0;
    }

    /** Disk and memory usage; {@link EngineSize#UNKNOWN} if not available. */
    default EngineSize size() {
        return EngineSize.UNKNOWN;
    }

    /** A digest of the write history, computed by a full scan. Replicas at the same decree have the same digest. */
    EngineDigest historyDigest();
}
