package dev.sluice.benchmarks.data;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * The server side of a raw socket. It answers each request with the requested number of zero bytes and ignores the payload. A request
 * starts with two ints: its own length and the reply length.
 */
final class BareServer {
    static final int HEAD_BYTES = 2 * Integer.BYTES;

    private static final int BUFFER_BYTES = 64 << 10;

    private final SocketChannel channel;
    private final ByteBuffer in = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private int requestBytesLeft;
    private int replyBytesAsked;

    /** @param channel must be in blocking mode */
    BareServer(SocketChannel channel) {
        this.channel = channel;
    }

    /** Serves in the caller's thread until the other side closes the connection. */
    void serve() throws IOException {
        try (channel) {
            while (channel.read(in) >= 0) {
                in.flip();
                long pendingReplies = takeRequests();
                in.compact();
                reply(pendingReplies);
            }
        }
    }

    /** Consumes the buffered input, and returns the total reply size of the requests that it completes. */
    private long takeRequests() {
        long pendingReplies = 0;
        while (true) {
            int skipped = Math.min(requestBytesLeft, in.remaining());
            in.position(in.position() + skipped);
            requestBytesLeft -= skipped;
            if (requestBytesLeft == 0) {
                pendingReplies += replyBytesAsked;
                replyBytesAsked = 0;
            }
            if (in.remaining() < HEAD_BYTES) {
                return pendingReplies;
            }
            requestBytesLeft = in.getInt() - HEAD_BYTES;
            replyBytesAsked = in.getInt();
        }
    }

    private void reply(long bytes) throws IOException {
        for (long left = bytes; left > 0; ) {
            zeros.clear().limit((int) Math.min(left, BUFFER_BYTES));
            left -= channel.write(zeros);
        }
    }
}
