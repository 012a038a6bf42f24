package dev.sluice.bulkload.s3;

import dev.sluice.bulkload.store.PartStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Reads a byte range of a file channel that the caller owns and closes. */
final class FilePartStream extends PartStream {
    private final FileChannel channel;
    private long position;

    FilePartStream(FileChannel channel, long offset, long length) {
        super(length);
        this.channel = channel;
        this.position = offset;
    }

    @Override
    protected int readSome(byte[] target, int offset, int length) throws IOException {
        int read = channel.read(ByteBuffer.wrap(target, offset, length), position);
        if (read > 0) {
            position += read;
        }
        return read;
    }
}
