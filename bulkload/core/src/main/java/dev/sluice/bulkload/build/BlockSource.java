package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A row source with a fast path that parses runs of simple rows in blocks. */
@Internal
public interface BlockSource extends RowSource {
    /** Consumes and returns the next block of rows, or null if the next row must be read individually. */
    @Nullable
    RowBlock nextBlock(BlockReading reading) throws IOException;

    /** Starts to read ahead, before the first row is read. From then on, {@link #nextBlock} must return null before each further row. */
    default void prepare(BlockReading reading) {}

    /** Whether more {@link ReadAhead} memory would let several files be decompressed at once. */
    default boolean hasCompressedTextAhead() {
        return false;
    }

    /** Whether the source needs {@link BlockReading#pageMemory}. */
    default boolean hasPages() throws IOException {
        return false;
    }
}
