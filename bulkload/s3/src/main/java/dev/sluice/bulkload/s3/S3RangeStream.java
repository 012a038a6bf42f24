package dev.sluice.bulkload.s3;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.common.file.ArrayReadStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * The body of a ranged GET. Closing it after a complete read returns the connection to the pool. Closing it earlier aborts the connection,
 * which unblocks a read in another thread and avoids downloading the rest.
 */
final class S3RangeStream extends ArrayReadStream {
    private final ResponseInputStream<GetObjectResponse> in;
    private final String path;
    private final S3Failures failures;
    private final long expected;
    private final boolean longer;
    private volatile long given;
    private volatile boolean closed;

    /**
     * @param length the number of bytes requested
     * @param answered the response's Content-Length; null if absent
     */
    S3RangeStream(
            ResponseInputStream<GetObjectResponse> in,
            String path,
            long length,
            @Nullable Long answered,
            S3Failures failures) {
        this.in = in;
        this.path = path;
        this.failures = failures;
        this.expected = answered == null ? length : Math.min(length, answered);
        this.longer = answered == null || answered > length;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws BlockStoreException {
        if (closed) {
            throw new BlockStoreException(Kind.TRANSIENT, path + ": the stream is closed");
        }
        if (length == 0) {
            return 0;
        }
        long before = given;
        if (before == expected) {
            return -1;
        }
        try {
            int read = in.read(target, offset, (int) Math.min(length, expected - before));
            if (read > 0) {
                given = before + read;
            }
            return read;
        } catch (IOException | RuntimeException e) {
            if (closed) {
                throw new BlockStoreException(Kind.TRANSIENT, path + ": the stream is closed", e);
            }
            throw failures.of(path, e);
        }
    }

    @Override
    public void close() throws BlockStoreException {
        if (closed) {
            return;
        }
        closed = true;
        if (longer || given < expected) {
            in.abort();
            return;
        }
        try {
            in.close();
        } catch (IOException e) {
            throw failures.of(path, e);
        }
    }
}
