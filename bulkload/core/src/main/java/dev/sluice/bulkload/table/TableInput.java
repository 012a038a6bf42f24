package dev.sluice.bulkload.table;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Random access to the bytes of an SST file. */
public interface TableInput {
    /** Reads until the buffer is full or the file ends, and returns the number of bytes read. */
    int read(ByteBuffer target, long position) throws IOException;
}
