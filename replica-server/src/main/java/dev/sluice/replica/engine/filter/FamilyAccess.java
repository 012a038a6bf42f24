package dev.sluice.replica.engine.filter;

import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The column family from which a filter is built. The caller keeps it open. */
public interface FamilyAccess {
    RocksDB db();

    ColumnFamilyHandle handle();

    List<LiveFileMetaData> files() throws RocksDBException;

    /** A number that changes whenever the files do. Does not block. */
    long version() throws RocksDBException;

    boolean hasUnflushedRows() throws RocksDBException;

    /** Makes all writes durable. */
    void flush() throws RocksDBException;

    /** Options for reading an SST file without the block cache. */
    Options uncachedFileOptions();
}
