package dev.sluice.bulkload.input;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TCompactProtocol;
import org.apache.thrift.protocol.TField;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.protocol.TProtocolUtil;
import org.apache.thrift.protocol.TType;
import org.apache.thrift.transport.TIOStreamTransport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pages of one column in a row group of a Parquet file, one behind the other, each with a header that may have a checksum.
 *
 * @param offset of the first, in the file
 * @param bytes of all, with their headers
 */
record ParquetPages(String column, long offset, long bytes) {
    private static final Logger LOG = LoggerFactory.getLogger(ParquetPages.class);
    private static final int BUFFER_BYTES = 64 * 1024;

    /** Throws if a page is not what its checksum says. What has no checksum may be anything. */
    void verify(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            if (offset < 0 || offset >= channel.size()) {
                // Whoever reads the rows tells what is wrong.
                LOG.debug("{}: column {} begins at byte {}", file, column, offset);
                return;
            }
            channel.position(offset);
            InputBytes.CountingStream in = new InputBytes.CountingStream(
                    new BufferedInputStream(Channels.newInputStream(channel), BUFFER_BYTES));
            while (in.count() < bytes) {
                long place = offset + in.count();
                PageHeader header;
                try {
                    header = PageHeader.read(in);
                } catch (TException e) {
                    // Whoever reads the rows cannot read it either, or knows better where pages are.
                    LOG.debug("{}: no page header at byte {}", file, place, e);
                    return;
                }
                int crc = crc(in, header.bytes());
                if (header.hasCrc() && header.crc() != crc) {
                    throw new IOException(file + ": is damaged: column " + column + ", page at byte " + place
                            + ": expected checksum " + Integer.toHexString(header.crc()) + ", found "
                            + Integer.toHexString(crc));
                }
            }
        }
    }

    private static int crc(InputStream in, int length) throws IOException {
        CRC32 crc = new CRC32();
        byte[] buffer = new byte[Math.min(BUFFER_BYTES, length)];
        int left = length;
        while (left > 0) {
            int read = in.read(buffer, 0, Math.min(buffer.length, left));
            if (read < 0) {
                break;
            }
            crc.update(buffer, 0, read);
            left -= read;
        }
        return (int) crc.getValue();
    }

    /** @param bytes of the page behind the header */
    private record PageHeader(int bytes, boolean hasCrc, int crc) {
        private static final short BYTES = 3;
        private static final short CRC = 4;

        static PageHeader read(InputStream in) throws TException {
            TProtocol header = new TCompactProtocol(new TIOStreamTransport(in));
            int bytes = -1;
            boolean hasCrc = false;
            int crc = 0;
            header.readStructBegin();
            for (TField field = header.readFieldBegin(); field.type != TType.STOP; field = header.readFieldBegin()) {
                if (field.id == BYTES && field.type == TType.I32) {
                    bytes = header.readI32();
                } else if (field.id == CRC && field.type == TType.I32) {
                    hasCrc = true;
                    crc = header.readI32();
                } else {
                    TProtocolUtil.skip(header, field.type);
                }
            }
            if (bytes < 0) {
                throw new TException("a page of " + bytes + " bytes");
            }
            return new PageHeader(bytes, hasCrc, crc);
        }
    }
}
