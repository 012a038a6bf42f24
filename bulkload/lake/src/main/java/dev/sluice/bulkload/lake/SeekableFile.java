package dev.sluice.bulkload.lake;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** A buffered stream of a file that can move to any position. Both libraries read headers byte by byte. */
final class SeekableFile extends InputStream {
    private final FileChannel file;
    private final ByteBuffer buffer = ByteBuffer.allocate(16 * 1024).limit(0);
    private long bufferEnd;

    SeekableFile(FileChannel file) {
        this.file = file;
    }

    long position() {
        return bufferEnd - buffer.remaining();
    }

    void seek(long position) {
        buffer.limit(0);
        bufferEnd = position;
    }

    @Override
    public int read() throws IOException {
        return fill() ? buffer.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, buffer.remaining());
        buffer.get(target, offset, count);
        return count;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private boolean fill() throws IOException {
        if (!buffer.hasRemaining()) {
            try {
                bufferEnd += Math.max(0, file.read(buffer.clear(), bufferEnd));
            } finally {
                buffer.flip();
            }
        }
        return buffer.hasRemaining();
    }
}
