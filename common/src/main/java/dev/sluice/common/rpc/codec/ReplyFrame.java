package dev.sluice.common.rpc.codec;

import dev.sluice.common.ErrorCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.apache.thrift.TException;
import org.jspecify.annotations.Nullable;

/**
 * A reply frame in a buffer, with its result not yet decoded.
 *
 * @param result the rest of the frame: the result struct, or an optional message after an error
 */
public record ReplyFrame(ErrorCode error, int sequenceId, ByteBuf result) {
    private static final int LENGTH_BYTES = 4;
    private static final int ERROR_NAME_BYTES_MAX = 128;
    /** Lets the common case, {@code ERR_OK}, be recognized without allocating a string. */
    private static final ByteBuf OK =
            Unpooled.unreleasableBuffer(Unpooled.copiedBuffer(ErrorCode.ERR_OK.name(), StandardCharsets.US_ASCII));

    private static final int OK_BYTES = OK.readableBytes();

    /** Consumes the next frame. Returns null and consumes nothing if it is incomplete. Throws {@link TException} if it is malformed. */
    public static @Nullable ReplyFrame read(ByteBuf in, int frameBytesMax) throws TException {
        if (in.readableBytes() < LENGTH_BYTES) {
            return null;
        }
        long frameBytes = in.getUnsignedInt(in.readerIndex());
        if (frameBytes < LENGTH_BYTES || frameBytes > frameBytesMax) {
            throw new TException("reply of " + frameBytes + " bytes, expected at most " + frameBytesMax);
        }
        if (in.readableBytes() < frameBytes) {
            return null;
        }
        ByteBuf frame = in.readSlice((int) frameBytes).skipBytes(LENGTH_BYTES);
        ErrorCode error = readError(frame);
        int first = readInt(frame);
        boolean strict = first < 0;
        int nameBytes = strict ? readInt(frame) : first;
        if (nameBytes < 0 || nameBytes > frame.readableBytes()) {
            throw new TException("invalid reply name length: " + nameBytes + " bytes");
        }
        frame.skipBytes(nameBytes);
        if (!strict && frame.isReadable()) {
            frame.skipBytes(1);
        }
        return new ReplyFrame(error, readInt(frame), frame);
    }

    private static ErrorCode readError(ByteBuf frame) throws TException {
        int length = readInt(frame);
        if (length < 0 || length > Math.min(ERROR_NAME_BYTES_MAX, frame.readableBytes())) {
            throw new TException("error name of " + length + " bytes, expected at most " + ERROR_NAME_BYTES_MAX);
        }
        if (length == OK_BYTES && ByteBufUtil.equals(OK, 0, frame, frame.readerIndex(), length)) {
            frame.skipBytes(length);
            return ErrorCode.ERR_OK;
        }
        return ErrorCode.of(
                frame.readCharSequence(length, StandardCharsets.US_ASCII).toString());
    }

    private static int readInt(ByteBuf frame) throws TException {
        if (frame.readableBytes() < 4) {
            throw new TException("reply is truncated inside its envelope");
        }
        return frame.readInt();
    }
}
