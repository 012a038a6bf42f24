package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * An input file from which long values are read lazily, when they are written in key order. Reference-counted: the last close releases the
 * file. Only one thread may hold and close it; several may read.
 */
@Internal
public final class ValueFile implements AutoCloseable {
    /** A memory mapping must be smaller than 2 GiB. */
    private static final int MAPPED_BYTES = 1 << 30;

    private final Path path;
    private final FileChannel channel;
    private final BasicFileAttributes attributes;
    private final List<MappedByteBuffer> mapped = new ArrayList<>();
    private int holders = 1;

    private ValueFile(Path path, FileChannel channel, BasicFileAttributes attributes) {
        this.path = path;
        this.channel = channel;
        this.attributes = attributes;
    }

    public static ValueFile open(Path path) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        ValueFile file = new ValueFile(path, channel, Files.readAttributes(path, BasicFileAttributes.class));
        try {
            for (long from = 0; from < file.size(); from += MAPPED_BYTES) {
                long length = Math.min(MAPPED_BYTES, file.size() - from);
                file.mapped.add(channel.map(FileChannel.MapMode.READ_ONLY, from, length));
            }
            return file;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Increments the reference count. */
    public ValueFile hold() {
        holders++;
        return this;
    }

    public long size() {
        return attributes.size();
    }

    /** Reads exactly {@code length} bytes. */
    public void read(long fileOffset, byte[] target, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(target, offset, length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, fileOffset + length - buffer.remaining()) < 0) {
                throw changed();
            }
        }
    }

    /**
     * Reads through the memory mapping, which is cheaper than a system call for small random reads. If the file was truncated, the JVM
     * throws an {@link InternalError}, here or slightly later in the same thread.
     */
    public void copy(long fileOffset, byte[] target, int offset, int length) {
        int copied = 0;
        while (copied < length) {
            MappedByteBuffer part = mapped.get((int) ((fileOffset + copied) / MAPPED_BYTES));
            int at = (int) ((fileOffset + copied) % MAPPED_BYTES);
            int chunkBytes = Math.min(length - copied, part.capacity() - at);
            part.get(at, target, offset + copied, chunkBytes);
            copied += chunkBytes;
        }
    }

    /** Throws if the file was modified since it was opened. A deleted or replaced file passes, because the open file is unchanged. */
    public void requireSame() throws IOException {
        if (channel.size() != size()) {
            throw changed();
        }
        if (Files.exists(path)) {
            BasicFileAttributes now = Files.readAttributes(path, BasicFileAttributes.class);
            boolean isOther =
                    attributes.fileKey() != null && !attributes.fileKey().equals(now.fileKey());
            if (!isOther && !now.lastModifiedTime().equals(attributes.lastModifiedTime())) {
                throw changed();
            }
        }
    }

    private IOException changed() {
        return new IOException(path + ": file changed while it was being read; rebuild when nothing is writing to it");
    }

    @Override
    public void close() throws IOException {
        if (--holders == 0) {
            channel.close();
        }
    }
}
