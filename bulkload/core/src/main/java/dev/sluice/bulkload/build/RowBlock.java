package dev.sluice.bulkload.build;

import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.common.Internal;
import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A batch of rows parsed from one file, in input order, each with its partition index. */
@Internal
public final class RowBlock {
    /** The file offset of a value that the file does not hold verbatim. */
    public static final long NOT_IN_FILE = -1;

    /** Values of at least this length are referenced by file offset instead of being copied. */
    static final int VALUE_IN_FILE_BYTES_MIN = 512;

    private static final int INITIAL_ROWS = 256;
    private static final byte[] TOMBSTONE = Tombstone.value();

    /** The buffer in which the thread filled its last block. Growing a new one for each block would triple the memory touched. */
    private static final ThreadLocal<byte @Nullable []> SPARE = new ThreadLocal<>();

    private static final int SPARE_BYTES_MAX = 2 * 1024 * 1024;

    private final @Nullable ValueFile file;
    private final int partitionCount;
    private final SurprisingKeys surprisingKeys = new SurprisingKeys();
    private byte[] bytes;
    private int used;
    private int[] offsets = new int[INITIAL_ROWS];
    private int[] partitions = new int[INITIAL_ROWS];
    private int rows;
    private long valueBytesInFile;
    private long omittedBytes;
    private int largestRowBytes;
    private boolean hasRelativeTtl;

    /**
     * Creates an empty block with an initial capacity of at least {@code initialBytes}. Call {@link #trimmed} when it is complete.
     *
     * @param file null if all values must be copied
     */
    public RowBlock(@Nullable ValueFile file, int partitionCount, int initialBytes) {
        this.file = file;
        this.partitionCount = partitionCount;
        byte[] spare = SPARE.get();
        SPARE.set(null);
        this.bytes = spare != null && spare.length >= initialBytes ? spare : new byte[initialBytes];
    }

    /**
     * Adds a row whose fields are given as ranges of {@code text}. The hash key must not be empty.
     *
     * @param fileOffset offset of the value in the file, or {@link #NOT_IN_FILE}
     */
    public void add(
            byte[] text,
            int hashKey,
            int hashKeyLength,
            int sortKey,
            int sortKeyLength,
            int expireTs,
            int value,
            int valueLength,
            long fileOffset) {
        add(text, hashKey, hashKeyLength, text, sortKey, sortKeyLength, expireTs, text, value, valueLength, fileOffset);
    }

    /** Adds a row whose fields are ranges of different arrays. */
    public void add(
            byte[] hashKeyText,
            int hashKey,
            int hashKeyLength,
            byte[] sortKeyText,
            int sortKey,
            int sortKeyLength,
            int expireTs,
            byte[] valueText,
            int value,
            int valueLength,
            long fileOffset) {
        boolean staysInFile = valueLength >= VALUE_IN_FILE_BYTES_MIN && file != null && fileOffset >= 0;
        int keyLength = StoredKey.PREFIX_BYTES + hashKeyLength + sortKeyLength;
        int storedLength = StoredValue.HEADER_BYTES + valueLength;
        int length = RowBytes.LENGTHS_BYTES + keyLength + (staysInFile ? RowBytes.REFERENCE_BYTES : storedLength);
        ensureCapacity(length);
        int key = used + RowBytes.LENGTHS_BYTES;
        bytes[key] = (byte) (hashKeyLength >>> Byte.SIZE);
        bytes[key + 1] = (byte) hashKeyLength;
        System.arraycopy(hashKeyText, hashKey, bytes, key + StoredKey.PREFIX_BYTES, hashKeyLength);
        System.arraycopy(sortKeyText, sortKey, bytes, key + StoredKey.PREFIX_BYTES + hashKeyLength, sortKeyLength);
        if (staysInFile) {
            RowBytes.putFileReference(bytes, used, keyLength, storedLength, expireTs, fileOffset);
            valueBytesInFile += valueLength;
        } else {
            RowBytes.putLengths(bytes, used, keyLength, storedLength);
            RowBytes.putValueHeader(bytes, key + keyLength, expireTs);
            System.arraycopy(valueText, value, bytes, key + keyLength + StoredValue.HEADER_BYTES, valueLength);
        }
        surprisingKeys.addHashKey(hashKeyText, hashKey, hashKeyLength);
        surprisingKeys.addColumn(sortKeyText, sortKey, sortKeyLength);
        offsets[rows] = used;
        partitions[rows] =
                PartitionHash.partitionIndex(PartitionHash.of(hashKeyText, hashKey, hashKeyLength), partitionCount);
        rows++;
        used += length;
        largestRowBytes = Math.max(largestRowBytes, keyLength + storedLength);
    }

    /** Adds the delete of a key. The hash key must not be empty. */
    public void addDelete(
            byte[] hashKeyText, int hashKey, int hashKeyLength, byte[] sortKeyText, int sortKey, int sortKeyLength) {
        add(hashKeyText, hashKey, hashKeyLength, sortKeyText, sortKey, sortKeyLength, 0, TOMBSTONE, 0, 0, NOT_IN_FILE);
        // A tombstone is a value header without user data.
        System.arraycopy(TOMBSTONE, 0, bytes, used - TOMBSTONE.length, TOMBSTONE.length);
    }

    private void ensureCapacity(int length) {
        if (used + length > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(used + length, 2 * bytes.length));
        }
        if (rows == offsets.length) {
            offsets = Arrays.copyOf(offsets, 2 * rows);
            partitions = Arrays.copyOf(partitions, 2 * rows);
        }
    }

    /** Shrinks the buffer to its used size. */
    public RowBlock trimmed() {
        byte[] filled = bytes;
        bytes = Arrays.copyOf(filled, used);
        if (filled.length <= SPARE_BYTES_MAX) {
            SPARE.set(filled);
        }
        return this;
    }

    /** The file that holds the long values; null if the block holds all of its values. */
    public @Nullable ValueFile file() {
        return valueBytesInFile == 0 ? null : file;
    }

    /** The rows, in the layout of {@link RowBytes}. */
    public byte[] bytes() {
        return bytes;
    }

    public SurprisingKeys surprisingKeys() {
        return surprisingKeys;
    }

    public int rows() {
        return rows;
    }

    public int offset(int row) {
        return offsets[row];
    }

    public int partition(int row) {
        return partitions[row];
    }

    public long valueBytesInFile() {
        return valueBytesInFile;
    }

    /** Counts how much longer an entity would be with its names, and with its vectors as text. Such text can also be shorter. */
    public void noteOmittedBytes(int count) {
        omittedBytes += count;
    }

    public long omittedBytes() {
        return omittedBytes;
    }

    public int largestRowBytes() {
        return largestRowBytes;
    }

    /** Records that a row's expiry was computed from the time of the build. */
    public void noteRelativeTtl() {
        hasRelativeTtl = true;
    }

    public boolean hasRelativeTtl() {
        return hasRelativeTtl;
    }
}
