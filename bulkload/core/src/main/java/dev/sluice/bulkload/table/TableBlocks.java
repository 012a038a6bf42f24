package dev.sluice.bulkload.table;

import static dev.sluice.bulkload.table.UnsupportedTableLayoutException.require;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;

/**
 * Walks the index of an SST file, and reads only the data blocks that the caller asks for. Supports the files of {@link TableWriter}, and
 * those that RocksDB writes in the same format version with its default index. Verifies no checksums. Not thread-safe.
 */
public final class TableBlocks {
    private static final int READ_BYTES = 16 * 1024;

    private final BlockReader blocks;
    private final BlockEntries index = new BlockEntries();
    private final BlockEntries entries = new BlockEntries();
    private final boolean isDeltaEncoded;
    private long offset;
    private long end;

    /** Receives the rows of a block. The value is a range of an array that is valid only during the call. */
    public interface RowVisitor {
        void visit(byte[] key, byte[] valueArray, int valueOffset, int valueLength) throws IOException;
    }

    /** Positions the iterator before the first block. */
    public TableBlocks(TableInput file, long fileBytes) throws IOException, UnsupportedTableLayoutException {
        blocks = new BlockReader(file, fileBytes, READ_BYTES, EnumSet.allOf(Codec.class));
        ByteSource place = find(blocks.metaindex(), PropertiesBlock.NAME)
                .orElseThrow(() -> new UnsupportedTableLayoutException("the file has no properties"));
        ByteSource properties = blocks.block(place.varint(), place.varint());
        require(isSet(properties, "rocksdb.index.key.is.user.key"), "the index has keys with sequence numbers");
        isDeltaEncoded = isSet(properties, "rocksdb.index.value.is.delta.encoded");
        index.begin(blocks.index());
    }

    private boolean isSet(ByteSource properties, String name) throws UnsupportedTableLayoutException {
        Optional<ByteSource> value = find(properties, name);
        return value.isPresent() && value.get().varint() != 0;
    }

    private Optional<ByteSource> find(ByteSource block, String name) throws UnsupportedTableLayoutException {
        byte[] wanted = name.getBytes(US_ASCII);
        entries.begin(block);
        while (entries.hasNext()) {
            entries.next();
            if (Arrays.equals(entries.key().array(), 0, entries.key().length(), wanted, 0, wanted.length)) {
                return Optional.of(new ByteSource(entries.array(), entries.valueOffset(), entries.valueLength()));
            }
        }
        return Optional.empty();
    }

    /** Moves to the next block without reading it. Returns false after the last block. */
    public boolean next() throws UnsupportedTableLayoutException {
        if (!index.hasNext()) {
            return false;
        }
        if (isDeltaEncoded) {
            index.nextHandle();
        } else {
            index.next();
        }
        ByteSource place = new ByteSource(index.array(), index.valueOffset(), index.valueLength());
        offset = end;
        require(place.varint() == offset, "the data blocks are not contiguous");
        long length = place.varint();
        require(length <= Integer.MAX_VALUE, "a block exceeds the size limit");
        end = offset + length + TableFormat.TRAILER_BYTES;
        return true;
    }

    /** The position of the block in the file. */
    public long offset() {
        return offset;
    }

    /** The position after the block. */
    public long end() {
        return end;
    }

    /** A key that is at least the block's last key, and less than the next block's first. */
    public byte[] upperBound() {
        return index.key().toArray();
    }

    /** Reads the block. */
    public void forEachRow(RowVisitor visitor) throws IOException, UnsupportedTableLayoutException {
        entries.begin(blocks.block(offset, end - offset - TableFormat.TRAILER_BYTES));
        while (entries.hasNext()) {
            entries.next();
            int keyLength = entries.key().length() - Long.BYTES;
            require(keyLength >= 0, "a key has no sequence number");
            visitor.visit(
                    Arrays.copyOf(entries.key().array(), keyLength),
                    entries.array(),
                    entries.valueOffset(),
                    entries.valueLength());
        }
    }
}
