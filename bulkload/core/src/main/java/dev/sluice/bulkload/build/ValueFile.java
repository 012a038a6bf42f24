package dev.sluice.bulkload.build;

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
 * An input file out of which long values are read only when they are written, in the order of their keys. Whoever needs it holds it; it is
 * closed when nobody does. Held and let go by one thread, read by several.
 */
public final class ValueFile implements AutoCloseable {
    /** A mapping has less than 2 GiB. */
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

    /** Holds it for one more. */
    public ValueFile hold() {
        holders++;
        return this;
    }

    public long size() {
        return attributes.size();
    }

    /** Reads so many bytes, which must be there. */
    public void read(long place, byte[] target, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(target, offset, length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, place + length - buffer.remaining()) < 0) {
                throw changed();
            }
        }
    }

    /**
     * Does the same for a few bytes anywhere in the file: to ask the system for them costs more than to copy them. If the file has become
     * shorter Java throws an {@link InternalError}, here or a little later in the same thread.
     */
    public void copy(long place, byte[] target, int offset, int length) {
        int copied = 0;
        while (copied < length) {
            MappedByteBuffer part = mapped.get((int) ((place + copied) / MAPPED_BYTES));
            int at = (int) ((place + copied) % MAPPED_BYTES);
            int there = Math.min(length - copied, part.capacity() - at);
            part.get(at, target, offset + copied, there);
            copied += there;
        }
    }

    /** Throws if somebody has written to the file since it was opened. One that was taken away is still open here, and as it was. */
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
        return new IOException(path + ": has changed while it was read; build again when nobody writes to it");
    }

    @Override
    public void close() throws IOException {
        if (--holders == 0) {
            channel.close();
        }
    }
}
