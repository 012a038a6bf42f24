package dev.sluice.replica.log;

import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads records at known positions. Keeps the segment open and reads ahead, because consecutive small records would otherwise cost two
 * system calls each.
 */
final class SegmentReader implements AutoCloseable {
    private static final int AHEAD_BYTES = 256 << 10;

    private final FileSystem files;
    private final Path directory;
    private long sequence;
    private FileSystem.@Nullable File segment;
    /** Read-ahead buffer for the open segment, starting at {@code aheadFrom}; empty before the first read. */
    private ByteBuffer ahead = ByteBuffer.allocate(0);

    private int aheadFrom;

    SegmentReader(FileSystem files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /** Returns the record's payload. If it is corrupt, throws a {@link LogException} that names the segment and offset. */
    byte[] read(long ofSequence, int offset) {
        Path path = directory.resolve(SegmentNames.of(ofSequence));
        boolean wasOpen = segment != null && sequence == ofSequence;
        try {
            FileSystem.File file = open(ofSequence, path);
            byte[] known = findAhead(file, offset);
            if (known != null) {
                return known;
            }
            ByteBuffer header = ByteBuffer.allocate(SegmentFormat.RECORD_HEADER_BYTES);
            file.read(header, offset);
            int length = header.getInt(4);
            if (header.getInt(0) != SegmentFormat.RECORD_MARKER || length < 0 || length > file.size() - offset) {
                if (wasOpen) {
                    return reopenAndRead(ofSequence, offset);
                }
                throw new LogException(path + " is damaged at offset " + offset);
            }
            byte[] payload = new byte[length];
            file.read(ByteBuffer.wrap(payload), offset + SegmentFormat.RECORD_HEADER_BYTES);
            if (SegmentFormat.recordCrc(ofSequence, offset, payload) != header.getInt(8)) {
                if (wasOpen) {
                    return reopenAndRead(ofSequence, offset);
                }
                throw new LogException(path + " is damaged at offset " + offset + ": wrong checksum");
            }
            return payload;
        } catch (IOException e) {
            throw new LogException(path + " cannot be read at offset " + offset + ": " + e, e);
        }
    }

    /** Reopens the segment and retries, because the writer replaces a segment's file after a failed fsync. */
    private byte[] reopenAndRead(long ofSequence, int offset) {
        close();
        return read(ofSequence, offset);
    }

    /** Reads the record through the read-ahead buffer. Null if it is too large or looks invalid, as it may after a concurrent write. */
    private byte @Nullable [] findAhead(FileSystem.File file, int offset) {
        byte[] known = recordAhead(offset);
        if (known != null) {
            return known;
        }
        try {
            ahead = ahead.capacity() == 0 ? ByteBuffer.allocate(AHEAD_BYTES) : ahead.clear();
            aheadFrom = offset;
            file.read(ahead, offset);
            ahead.flip();
        } catch (IOException e) {
            // The unreadable range may be after the record.
            ahead.clear().limit(0);
        }
        return recordAhead(offset);
    }

    private byte @Nullable [] recordAhead(int offset) {
        int at = offset - aheadFrom;
        if (at < 0
                || at + SegmentFormat.RECORD_HEADER_BYTES > ahead.limit()
                || ahead.getInt(at) != SegmentFormat.RECORD_MARKER) {
            return null;
        }
        int length = ahead.getInt(at + 4);
        if (length < 0 || length > ahead.limit() - at - SegmentFormat.RECORD_HEADER_BYTES) {
            return null;
        }
        byte[] payload = new byte[length];
        ahead.get(at + SegmentFormat.RECORD_HEADER_BYTES, payload);
        return SegmentFormat.recordCrc(sequence, offset, payload) == ahead.getInt(at + 8) ? payload : null;
    }

    @Override
    public void close() {
        FileSystem.File open = segment;
        if (open != null) {
            segment = null;
            try {
                open.close();
            } catch (IOException e) {
                throw new LogException(directory + ": segment " + sequence + " cannot be closed", e);
            }
        }
    }

    private FileSystem.File open(long ofSequence, Path path) throws IOException {
        FileSystem.File file = segment;
        if (file == null || sequence != ofSequence) {
            close();
            file = files.openForRead(path);
            ahead.clear().limit(0);
            segment = file;
            sequence = ofSequence;
        }
        return file;
    }
}
