package dev.sluice.common.file;

import java.io.IOException;
import java.io.InputStream;

/** Base class for a stream that has no faster way to read one byte than to read an array. */
public abstract class ArrayReadStream extends InputStream {
    @Override
    public abstract int read(byte[] target, int offset, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
}
