package dev.sluice.bulkload.input.text;

import dev.sluice.common.file.ArrayReadStream;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;

/**
 * Decompresses concatenated gzip members, followed by any zero padding, which block devices and tapes add. The JDK's GZIPInputStream is
 * unsuitable: it mistakes a corrupt member after the first for the end of the file.
 */
final class GzipMembers extends ArrayReadStream {
    private final BufferedInputStream in;
    private InputStream member;

    GzipMembers(BufferedInputStream in) throws IOException {
        this.in = in;
        this.member = openMember(in);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        while (true) {
            int read = member.read(target, offset, length);
            if (read >= 0 || !hasMember()) {
                return read;
            }
            member.close();
            member = openMember(in);
        }
    }

    @Override
    public void close() throws IOException {
        try (in) {
            member.close();
        }
    }

    private boolean hasMember() throws IOException {
        in.mark(1);
        int next = in.read();
        if (next > 0) {
            in.reset();
            return true;
        }
        while (next == 0) {
            next = in.read();
        }
        if (next > 0) {
            // The zeros may have replaced a member.
            throw new IOException("data follows the zero bytes after a gzip member");
        }
        return false;
    }

    /** The decompressor stops right after the member, because the stream supports marks. */
    private static InputStream openMember(BufferedInputStream in) throws IOException {
        InputStream unclosed = new FilterInputStream(in) {
            @Override
            public void close() {}
        };
        return GzipCompressorInputStream.builder().setInputStream(unclosed).get();
    }
}
