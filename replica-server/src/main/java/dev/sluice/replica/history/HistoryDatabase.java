package dev.sluice.replica.history;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** What the {@link HistoryStore} needs of an engine's RocksDB. */
public interface HistoryDatabase {
    RocksDB db();

    /** The column family of the history's entries. */
    ColumnFamilyHandle history();

    ReadOptions readOptions();

    /** Fails with status {@code Incomplete} where a block is not in the cache. */
    ReadOptions readFromMemory();

    /** Reads the current state of the write history, or the flushed one. */
    WriteHistory readHistory(boolean persisted) throws RocksDBException;

    ServingPeriods readServingPeriods() throws RocksDBException;

    void put(WriteBatch batch, WriteHistory state) throws RocksDBException;

    void put(WriteBatch batch, ServingPeriods periods) throws RocksDBException;

    /** Fails with status {@code Incomplete} instead of blocking during a write stall. */
    void writeWithoutWaiting(WriteBatch batch) throws RocksDBException;

    /** Chooses whether a single file in level 0 of the history's column family starts a compaction. */
    void compactHistoryEagerly(boolean eagerly) throws RocksDBException;
}
