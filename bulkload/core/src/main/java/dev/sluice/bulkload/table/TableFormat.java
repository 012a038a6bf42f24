package dev.sluice.bulkload.table;

/** What writer and reader agree on. Numbers of a fixed length have their lowest byte first. */
final class TableFormat {
    /** The newest that RocksDB 8.5.3, which Pegasus has, can read. */
    static final int VERSION = 5;

    static final long MAGIC = 0x88e241b785f4cff7L;

    /** Kind of checksum, places of two blocks, zeros, version, magic. */
    static final int FOOTER_BYTES = 53;

    /** The kind of checksum: the lower half of an xxHash64. */
    static final int XXHASH_64 = 3;

    /** Behind each block: its compression, and a checksum of both. */
    static final int TRAILER_BYTES = 5;

    /** Eight bytes behind the key of each row: it is a value, and has the sequence number 0. */
    static final long KEY_SUFFIX = 1;

    /** Set in the last four bytes of a block, which count its restarts, if hash buckets stand before them. */
    static final int HAS_BUCKETS = 1 << 31;

    /** The last four bytes of a larger block are only a count. */
    static final int BLOCK_WITH_BUCKETS_BYTES_MAX = 1 << 16;

    /** A property of our own. It says that the index is one block, with the whole place of each data block. */
    static final String LAYOUT_PROPERTY = "sluice.layout";

    static final String LAYOUT = "1";

    private TableFormat() {}
}
