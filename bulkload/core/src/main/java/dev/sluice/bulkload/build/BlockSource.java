package dev.sluice.bulkload.build;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Rows that can be read many at once, where nothing about them needs a closer look. */
public interface BlockSource extends RowSource {
    /** The rows that stand next, which count as read; null if the next one has to be read by itself. */
    @Nullable
    RowBlock nextBlock(BlockReading reading) throws IOException;
}
