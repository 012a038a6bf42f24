package dev.sluice.bulkload.export;

import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.ServiceLoader;

/**
 * Writes rows as a Parquet file with the columns {@code hash_key}, {@code sort_key}, {@code value} and {@code sluice_expire_at}, a nullable UTC
 * timestamp. The Parquet plugin implements it. An output holds nothing but memory, so an unfinished one may be abandoned.
 */
public interface ParquetOutput {
    /** Which columns are declared as UTF-8 strings; the others are binary. */
    record TextColumns(boolean hashKey, boolean sortKey, boolean value) {}

    /** The service that the plugin provides. */
    interface Provider {
        ParquetOutput open(OutputStream out, TextColumns text) throws IOException;
    }

    /** Starts a file. The caller closes the stream. */
    static ParquetOutput open(OutputStream out, TextColumns text) throws IOException {
        return ServiceLoader.load(Provider.class)
                .findFirst()
                .orElseThrow(
                        () -> new IOException(
                                "the Parquet writer is not installed; plugins/parquet is part of every package, but is not on the class path: reinstall Sluice"))
                .open(out, text);
    }

    /**
     * Appends a row. The arrays may be reused afterwards.
     *
     * @param expireAtUnixSeconds empty if the row never expires
     * @throws IOException if the stream fails, or a text column is given bytes that are not UTF-8
     */
    void write(byte[] hashKey, byte[] sortKey, byte[] value, OptionalLong expireAtUnixSeconds) throws IOException;

    /** Writes the remaining rows and the footer, and flushes the stream. Without it, the file is unreadable. */
    void finish() throws IOException;
}
