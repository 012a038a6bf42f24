package dev.sluice.bulkload.table;

import static dev.sluice.bulkload.table.UnsupportedTableLayoutException.require;

/** A reusable iterator over the entries of a block. */
final class BlockEntries {
    private final ByteSink key = new ByteSink();
    private ByteSource entries = new ByteSource(new byte[0], 0, 0);
    private int valueOffset;

    /** Positions the iterator before the first entry of the block. */
    void begin(ByteSource block) throws UnsupportedTableLayoutException {
        byte[] bytes = block.array();
        int length = block.remaining();
        int end = block.position() + length;
        require(length > 2 * Integer.BYTES, "a block is empty");
        int restarts = ByteSource.intAt(bytes, end - Integer.BYTES) & ~TableFormat.HAS_UNIFORM_KEYS;
        long behindEntries = Integer.BYTES;
        if ((restarts & TableFormat.HAS_BUCKETS) != 0 && length <= TableFormat.BLOCK_WITH_BUCKETS_BYTES_MAX) {
            restarts &= ~TableFormat.HAS_BUCKETS;
            behindEntries += Short.BYTES + (ByteSource.intAt(bytes, end - Integer.BYTES - Short.BYTES) & 0xffff);
        }
        behindEntries += (long) restarts * Integer.BYTES;
        require(restarts > 0 && behindEntries < length, "a block has an invalid number of restart points");
        require(ByteSource.intAt(bytes, end - (int) behindEntries) == 0, "a block does not begin with a restart point");
        entries = new ByteSource(bytes, block.position(), length - (int) behindEntries);
        key.cut(0);
    }

    boolean hasNext() {
        return entries.remaining() > 0;
    }

    void next() throws UnsupportedTableLayoutException {
        long shared = entries.varint();
        long own = entries.varint();
        long valueLength = entries.varint();
        require(shared <= key.length(), "a key's shared prefix is longer than the previous key");
        key.cut((int) shared).put(entries.array(), entries.skip(own), (int) own);
        valueOffset = entries.skip(valueLength);
    }

    /** Moves to the next entry of an index with delta-encoded values, which have no length. Each entry must be a restart point. */
    void nextHandle() throws UnsupportedTableLayoutException {
        require(entries.varint() == 0, "an index entry is not a restart point");
        long own = entries.varint();
        key.cut(0).put(entries.array(), entries.skip(own), (int) own);
        valueOffset = entries.position();
        entries.varint();
        entries.varint();
    }

    ByteSink key() {
        return key;
    }

    /** The array that holds the current value. */
    byte[] array() {
        return entries.array();
    }

    int valueOffset() {
        return valueOffset;
    }

    int valueLength() {
        return entries.position() - valueOffset;
    }
}
