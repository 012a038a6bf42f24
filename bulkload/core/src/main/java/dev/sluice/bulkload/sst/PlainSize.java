package dev.sluice.bulkload.sst;

import dev.sluice.bulkload.table.Codec;
import dev.sluice.bulkload.table.TableWriter;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the size of a partition's files if they were written in full, by encoding evenly spaced runs of its rows. The size of keys and
 * values cannot tell: one column may hold most of the compressed bytes. Internal, and not thread-safe.
 */
@Internal
public final class PlainSize {
    /** The minimum compressed size of a sample that omits rows. */
    private static final long SAMPLE_BYTES = 512 * 1024;

    private static final int STRIDE_MAX = 64;

    /** About two blocks. */
    private static final int RUN_BYTES = 16 * 1024;

    /** These bound the filter and the index in the heap. */
    private static final long FILE_BYTES_MAX = 1 << 20;

    private static final long INDEX_BYTES_MAX = 128 * 1024;

    private final Codec codec;
    private final boolean allowsDictionary;
    private final long fileBytes;

    /** One of so many bytes is sampled. */
    private final long stride;

    private @Nullable TableWriter table;
    private long sampledBytes;
    private long runBytes;
    private long encodedBytes;

    /** @param storedBytes the size of the existing layers */
    public PlainSize(SstOptions options, long storedBytes) {
        this(SstWriter.codecOf(options), options.allowsDictionary(), options.targetBytes(), storedBytes);
    }

    /** Compresses like the first of the layers, which must have been moved to a row. */
    public PlainSize(LayerMerge layers, long storedBytes) {
        this(layers.firstCodec(), layers.firstLayerHasDictionary(), FILE_BYTES_MAX, storedBytes);
    }

    private PlainSize(Codec codec, boolean allowsDictionary, long fileBytes, long storedBytes) {
        this.codec = codec;
        this.allowsDictionary = allowsDictionary;
        this.fileBytes = Math.min(fileBytes, FILE_BYTES_MAX);
        this.stride = Math.max(1, Math.min(STRIDE_MAX, storedBytes / SAMPLE_BYTES));
    }

    /**
     * Offers a row, in key order. Returns true if it was sampled; otherwise the caller may omit the next fields of its entity.
     *
     * @param bytesBefore the size of all earlier keys and values, including the omitted ones
     */
    public boolean offer(
            long bytesBefore, byte[] keys, int key, int keyLength, byte[] values, int value, int valueLength)
            throws IOException {
        if (runBytes >= RUN_BYTES) {
            if (bytesBefore < stride * sampledBytes) {
                return false;
            }
            runBytes = 0;
        }
        if (table != null && table.needsNewDictionary(keys, key, keyLength)) {
            endFile();
        }
        if (table == null) {
            table = new TableWriter(
                    OutputStream.nullOutputStream(), codec, allowsDictionary, SstWriter.blockBytes(fileBytes), null);
        }
        table.add(keys, key, keyLength, values, value, valueLength);
        runBytes += keyLength + valueLength;
        sampledBytes += keyLength + valueLength;
        if (table.hasReached(fileBytes, INDEX_BYTES_MAX)) {
            endFile();
        }
        return true;
    }

    /** Returns the estimate, given the size of all keys and values. */
    public long estimate(long rowBytes) throws IOException {
        endFile();
        return (long) ((double) encodedBytes * rowBytes / Math.max(1, sampledBytes));
    }

    private void endFile() throws IOException {
        if (table != null) {
            table.finish();
            encodedBytes += table.length();
            table = null;
        }
    }
}
